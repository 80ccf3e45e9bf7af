package typing

import (
	"strings"

	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// Infer returns the type that open schema gives a name when this is its first value, and false for null,
// which says nothing about the type (docs/reference/schema.md, "Open schema").
func Infer(v schema.Value) (schema.Type, bool) {
	switch v.Kind {
	case schema.KindNull, schema.KindDuration:
		return schema.Type{}, false
	case schema.KindDecimal:
		// A value that is written with a point is no INT. One that is too large for its type widens that afterwards.
		return NumberType(0, max(1, int(ShortValue(v).Scale)), ValueScales), true
	case schema.KindText:
		return inferText(v.S), true
	}
	return schema.Type{Kind: v.Kind}, true
}

func inferText(s string) schema.Type {
	p, plain := calendar.PlainForm(s)
	switch {
	case plain && p == calendar.ToDay:
		return schema.Type{Kind: schema.KindDate}
	case plain && p > calendar.ToDay:
		return schema.Type{Kind: schema.KindTimestamp}
	}
	return schema.Type{Kind: schema.KindText}
}

// InferExpr is Infer for an expression that is not computed yet.
func InferExpr(e plan.Expr) (schema.Type, bool) {
	if c, ok := plan.AsConst(e); ok {
		return Infer(c.Value)
	}
	t := e.Type()
	if t.Divides() || t.Scale == plan.AnyScale {
		return schema.Type{Kind: schema.KindFloat}, true
	}
	return Infer(schema.Value{Kind: t.Kind, Scale: t.Scale})
}

// noValue are texts that programs write where there is no value, in small letters.
var noValue = []string{
	"n/a", "na", "n.a.", "nan", "nat", "<na>", "null", "none", "nil", "undefined", "unknown", "-", "--", "–", "—", "?", "#n/a", "#div/0!", "#value!", "#ref!", "#num!", "#name?", `\n`, "[]",
	"(null)", "<null>", "(blank)", "(none)", "(not set)", "0000-00-00", "0000-00-00 00:00:00",
	"00-00-0000", "00/00/0000", "00.00.0000", "0000/00/00", "00/00/00",
}

// MeansNoValue says whether a text is one that programs write where there is no value, such as NULL or n/a. Such a text
// never changes a type.
func MeansNoValue(text string) bool {
	text = strings.Trim(text, " ")
	for _, word := range noValue {
		if len(word) == len(text) && word[0]|0x20 == text[0]|0x20 && strings.EqualFold(word, text) {
			return true
		}
	}
	return false
}
