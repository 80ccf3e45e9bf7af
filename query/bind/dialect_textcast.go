package bind

import (
	"cmp"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"maps"
	"math/big"
	"slices"
	"strconv"
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/typing"
	"github.com/musterdb/muster/storage/schema"
)

// Muster has no uuid, json or jsonb, but ORMs cast their constants to these types. Such a cast gives the text that PostgreSQL would store
// in a text column.

// canonicalTexts has for each of these types the function that checks a value and returns its text.
var canonicalTexts = map[string]func(string) (string, bool){
	ast.TypeUUID:  CanonicalUUID,
	ast.TypeJSON:  func(text string) (string, bool) { return text, json.Valid([]byte(text)) },
	ast.TypeJSONB: canonicalJSONB,
}

// castToTextType binds a cast to one of the types of canonicalTexts.
func castToTextType(x *ast.TryCast, o operand) (plan.Expr, error) {
	name := strings.ToLower(x.Type.Name)
	if c, ok := plan.AsConst(o.E); ok && c.Value.Null() || isCastAlready(o.X, x.Type.Name) {
		return o.E, nil
	}
	if !typing.IsText(o.E) {
		return nil, notInDialect(x.At, "casts to "+name+", except of constant texts and parameters").WithHint("leave the cast out; the column is a text")
	}
	written := o.E.(*plan.Const).Value.S
	text, ok := canonicalTexts[x.Type.Name](written)
	if !ok {
		return nil, diag.New(diag.Type, o.X.Span(), "%s is no %s that a TEXT can hold", phrase.Text(written), name).WithSQLState(diag.InvalidTextRepresentation)
	}
	return plan.TextConst(text), nil
}

// isCastAlready says whether each value of an expression is null or was cast to a type, as in the CASE of a bulk update.
func isCastAlready(x ast.Expr, typeName string) bool {
	switch x := ast.Bare(x).(type) {
	case nil:
		return true
	case *ast.Literal:
		return x.Kind == ast.LitNull
	case *ast.TryCast:
		return x.Type.Name == typeName
	case *ast.Case:
		return isCastAlready(x.Else, typeName) && !slices.ContainsFunc(x.Whens, func(w ast.When) bool { return !isCastAlready(w.Then, typeName) })
	}
	return false
}

// CanonicalUUID returns a UUID as PostgreSQL writes it, and whether the text is one.
func CanonicalUUID(text string) (string, bool) {
	if strings.HasPrefix(text, "{") && strings.HasSuffix(text, "}") {
		text = text[1 : len(text)-1]
	}
	id, err := hex.DecodeString(strings.ReplaceAll(text, "-", ""))
	if err != nil || len(id) != 16 {
		return "", false
	}
	return fmt.Sprintf("%x-%x-%x-%x-%x", id[:4], id[4:6], id[6:8], id[8:10], id[10:]), true
}

func canonicalJSONB(text string) (string, bool) {
	// Valid also bounds the nesting.
	if len(text) > schema.MaxTextBytes || !json.Valid([]byte(text)) {
		return "", false
	}
	decoder := json.NewDecoder(strings.NewReader(text))
	decoder.UseNumber()
	var value any
	if err := decoder.Decode(&value); err != nil {
		return "", false
	}
	var w jsonbWriter
	w.value(value)
	return w.String(), !w.tooLong
}

// jsonbWriter prints JSON as jsonb does: shorter keys first, a space after each comma and colon, and numbers without exponents.
type jsonbWriter struct {
	strings.Builder
	tooLong bool
}

func (w *jsonbWriter) value(value any) {
	switch v := value.(type) {
	case nil:
		w.WriteString("null")
	case bool:
		w.WriteString(strconv.FormatBool(v))
	case json.Number:
		w.number(v.String())
	case string:
		w.text(v)
	case []any:
		w.WriteByte('[')
		for i, element := range v {
			w.separate(i)
			w.value(element)
		}
		w.WriteByte(']')
	case map[string]any:
		shorterFirst := func(a, b string) int { return cmp.Or(len(a)-len(b), strings.Compare(a, b)) }
		w.WriteByte('{')
		for i, key := range slices.SortedFunc(maps.Keys(v), shorterFirst) {
			w.separate(i)
			w.text(key)
			w.WriteString(": ")
			w.value(v[key])
		}
		w.WriteByte('}')
	}
}

func (w *jsonbWriter) separate(position int) {
	if position > 0 {
		w.WriteString(", ")
	}
}

func (w *jsonbWriter) number(text string) {
	const maxDigits = 400 // more than any float has
	mantissa, power, _ := strings.Cut(strings.ToLower(text), "e")
	exponent, err := strconv.Atoi(cmp.Or(power, "0"))
	if err != nil || len(mantissa) > maxDigits || exponent > maxDigits || exponent < -maxDigits || w.Len() > schema.MaxTextBytes {
		w.tooLong = true
		return
	}
	_, decimals, _ := strings.Cut(mantissa, ".")
	exact, _ := new(big.Rat).SetString(text)
	w.WriteString(exact.FloatString(max(0, len(decimals)-exponent)))
}

func (w *jsonbWriter) text(text string) {
	const escaped, letters = "\"\\\b\f\n\r\t", `"\bfnrt`
	w.WriteByte('"')
	for _, c := range []byte(text) {
		switch i := strings.IndexByte(escaped, c); {
		case i >= 0:
			w.WriteByte('\\')
			w.WriteByte(letters[i])
		case c < ' ':
			fmt.Fprintf(w, `\u%04x`, c)
		default:
			w.WriteByte(c)
		}
	}
	w.WriteByte('"')
}
