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
