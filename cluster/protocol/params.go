package protocol

import (
	"bytes"
	"encoding/json"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
)

// ParamValue reads one value. Numbers never pass through a float: digits are an INT, digits with a point a
// DECIMAL, and those with an exponent a FLOAT, as in a statement.
func ParamValue(name string, raw json.RawMessage) (schema.Value, error) {
	switch raw[0] {
	case '"':
		var s string
		if err := json.Unmarshal(raw, &s); err != nil {
			return schema.Value{}, BadParam(name, "is no text")
		}
		return TextParam(name, s)
	case '[':
		return setValue(name, raw)
	case '{':
		return schema.Value{}, BadParam(name, "is an object")
	case 't', 'f':
		v := schema.Value{Kind: schema.KindBool}
		if raw[0] == 't' {
			v.I = 1
		}
		return v, nil
	case 'n':
		return schema.Value{}, nil
	}
	return numberValue(name, string(raw))
}

// BadParam is the error of a parameter whose value cannot be used.
func BadParam(name, what string) *diag.Error {
	return diag.New(diag.Invalid, diag.Span{}, "the parameter $%.64s %s", name, what).
		WithHint("a value is a text, a number, true, false, null, or an array of texts or numbers for IN, HAS and a SET")
}

// TextParam returns the value of a parameter that is a text.
func TextParam(name, s string) (schema.Value, error) {
	if len(s) > schema.MaxTextBytes {
		return schema.Value{}, diag.New(diag.Limit, diag.Span{}, "the parameter $%.64s is %d bytes long; a text has at most %d", name, len(s), schema.MaxTextBytes)
	}
	if !utf8.ValidString(s) {
		return schema.Value{}, BadParam(name, "is not UTF-8")
	}
	return schema.Value{Kind: schema.KindText, S: s}, nil
}

func setValue(name string, raw json.RawMessage) (schema.Value, error) {
	var elems []any
	d := json.NewDecoder(bytes.NewReader(raw))
	d.UseNumber() // a number stays as it is written
	if err := d.Decode(&elems); err != nil {
		return schema.Value{}, BadParam(name, "is no array")
	}
	if len(elems) > schema.MaxListValues {
		return schema.Value{}, diag.New(diag.Limit, diag.Span{}, "the parameter $%.64s has %d values; a list has at most %d", name, len(elems), schema.MaxListValues)
	}
	set := make([]string, len(elems))
	for i, e := range elems {
		s, ok := e.(string)
		if n, number := e.(json.Number); number {
			s, ok = n.String(), true
		}
		if truth, isBool := e.(bool); isBool {
			s, ok = strconv.FormatBool(truth), true
		}
		if !ok || len(s) > schema.MaxSetValueBytes {
			return schema.Value{}, BadParam(name, "is an array that holds something else than booleans, numbers and texts of at most 4096 bytes")
		}
		set[i] = s
	}
	slices.Sort(set)
	return schema.Value{Kind: schema.KindSet, Set: slices.Compact(set)}, nil
}

func numberValue(name, text string) (schema.Value, error) {
	tooLarge := diag.New(diag.Overflow, diag.Span{}, "the parameter $%.64s does not fit: %.40s", name, text).
		WithHint("an INT or DECIMAL holds 18 digits, a FLOAT is written with an exponent, such as 1e30")
	if strings.ContainsAny(text, "eE") {
		f, err := strconv.ParseFloat(text, 64)
		if err != nil {
			return schema.Value{}, tooLarge
		}
		return schema.Value{Kind: schema.KindFloat, F: f}, nil
	}
	whole, decimals, point := strings.Cut(text, ".")
	i, err := strconv.ParseInt(whole+decimals, 10, 64)
	if err != nil || len(decimals) > schema.MaxScale {
		return schema.Value{}, tooLarge
	}
	if !point {
		return schema.Value{Kind: schema.KindInt, I: i}, nil
	}
	return schema.Value{Kind: schema.KindDecimal, Scale: uint8(len(decimals)), I: i}, nil
}
