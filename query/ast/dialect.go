package ast

import "strings"

// Dialect says whose meaning a text has where Muster and PostgreSQL differ. A tree is bound in the dialect in which it was parsed.
type Dialect uint8

// The dialects.
const (
	Muster Dialect = iota
	PostgreSQL
)

// String returns the name by which a dialect is chosen.
func (d Dialect) String() string {
	if d == PostgreSQL {
		return "postgresql"
	}
	return "muster"
}

// DialectNamed returns the dialect of a name, whatever its case.
func DialectNamed(name string) (d Dialect, ok bool) {
	for _, d := range []Dialect{Muster, PostgreSQL} {
		if strings.EqualFold(name, d.String()) {
			return d, true
		}
	}
	return Muster, false
}

// The types of PostgreSQL that only a CAST has. Its other types have Muster's names: INT is bigint, and TIMESTAMP has a zone.
const (
	TypeInt2           = "SMALLINT"
	TypeInt4           = "INTEGER"
	TypeReal           = "REAL"
	TypeVarchar        = "VARCHAR" // with a length, Muster's dialect has it too
	TypeInterval       = "INTERVAL"
	TypeLocalTimestamp = "TIMESTAMP WITHOUT TIME ZONE"
	TypeUUID           = "UUID"
	TypeJSON           = "JSON"
	TypeJSONB          = "JSONB"
)

// IsBorrowedType says whether a CAST to one of these types means in Muster's dialect what it does in PostgreSQL's.
func IsBorrowedType(name string) bool {
	return name == TypeInterval || name == TypeUUID || name == TypeJSON || name == TypeJSONB
}

// InstantMark is the width of the span of a type that was spelled TIMESTAMPTZ or TIMESTAMP WITH TIME ZONE.
const InstantMark = len("TIMESTAMPTZ")

// SpellsInstant says whether a cast was written with such a type.
func (x *TryCast) SpellsInstant() bool {
	return x.isWrittenTimestamp() && x.Type.At.End-x.Type.At.Start == InstantMark
}

// MayMeanReading says whether a CAST was written with the type TIMESTAMP, which in SQL has no zone.
func (x *TryCast) MayMeanReading() bool {
	return x.Strict && x.isWrittenTimestamp() && !x.SpellsInstant()
}

// isWrittenTimestamp is false for the cast of a formula or a JSON tree, whose type has the span of the whole.
func (x *TryCast) isWrittenTimestamp() bool { return x.Type.Name == "TIMESTAMP" && x.Type.At != x.At }

// CastsBeforeZone returns the casts to TIMESTAMP from which the x of timezone(zone, x) has its type. It is nil for any other expression.
func CastsBeforeZone(x Expr) []*TryCast {
	if call := CallOf(x, "timezone"); call != nil && len(call.Args) == 2 {
		return castsOfTime(call.Args[1], nil)
	}
	return nil
}

func castsOfTime(x Expr, casts []*TryCast) []*TryCast {
	var times []Expr
	switch x := Bare(x).(type) {
	case *TryCast:
		if x.Strict && x.Type.Name == "TIMESTAMP" {
			return append(casts, x)
		}
	case *Binary:
		times = append(times, x.X)
		if x.Op == OpAdd {
			times = append(times, x.Y)
		}
	case *Case:
		for _, when := range x.Whens {
			times = append(times, when.Then)
		}
		times = append(times, x.Else)
	case *Aggregate:
		times = append(times, x.Arg)
	case *Call:
		if CallOf(x, "coalesce", "greatest", "least", "nullif") != nil || x.Fn.Name == "date_trunc" && len(x.Args) == 2 {
			times = x.Args
		}
	}
	for _, time := range times {
		casts = castsOfTime(time, casts)
	}
	return casts
}
