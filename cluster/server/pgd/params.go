package pgd

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/server/pgd/internal/pgcatalog"
	"github.com/musterdb/muster/cluster/server/pgd/internal/pglex"
	"github.com/musterdb/muster/cluster/server/pgd/internal/pgvalue"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
)

// maxParams is what the protocol can count.
const maxParams = math.MaxUint16

// typeParams gives each parameter a type: the one that the client declares, that of a cast behind it, that of its place, or text.
func (c *conn) typeParams(st *statement, declared []uint32, casts map[int]pgvalue.OID) (err error) {
	if st.paramNames, err = byPosition(st.outline.Params); err != nil {
		return err
	}
	count := max(len(st.paramNames), len(declared))
	if st.catalog != nil {
		count = max(count, st.catalog.Params)
	}
	st.paramTypes = make([]pgvalue.OID, count)
	for i := range st.paramTypes {
		if i < len(declared) && pgvalue.OID(declared[i]) != pgvalue.Unknown {
			st.paramTypes[i] = pgvalue.OID(declared[i])
		}
		st.paramTypes[i] = cmp.Or(st.paramTypes[i], casts[i+1])
	}
	if slices.Contains(st.paramTypes, 0) && (st.catalog != nil || st.ofService()) {
		err = c.describing(func(ctx context.Context) error { return c.typesOfPlaces(ctx, st) })
	}
	for i, t := range st.paramTypes {
		st.paramTypes[i] = cmp.Or(t, pgvalue.Text)
	}
	return err
}

// byPosition returns the name of the parameter at each position, "" where a number is not used. Named ones follow the highest number.
func byPosition(names []string) (positions []string, _ error) {
	for _, name := range names {
		position := len(positions) + 1
		if name[0] <= '9' {
			position, _ = strconv.Atoi(name) // too long a number gives the largest
		}
		if position <= len(positions) || position > maxParams {
			return nil, diag.New(diag.Limit, diag.Span{}, "parameters are numbered from $1 to $%d", maxParams).WithHint("send many values as one array: id = ANY($1)")
		}
		positions = append(append(positions, make([]string, position-1-len(positions))...), name)
	}
	return positions, nil
}

// readCasts returns the types that $1::t and CAST($1 AS t) declare, by the numbers of the parameters. Muster has no cast to an interval, and
// none behind LIMIT and OFFSET. These have then done their work, and blanks take their place in the text.
func readCasts(text string) (_ string, types map[int]pgvalue.OID) {
	if !strings.Contains(text, "$") || ofCatalog(text) {
		return text, nil
	}
	out, types := []byte(text), map[int]pgvalue.OID{}
	for s := pglex.New(text); s.Token.Kind != pglex.End; {
		counts := s.Take("limit") || s.Take("offset")
		begin := s.Token.At.Start
		inCast := s.Take("cast", "(")
		param := s.Next()
		number, _ := strconv.Atoi(param.Text)
		if param.Kind != pglex.Param || number < 1 || number > maxParams {
			continue
		}
		if inCast = inCast && s.Take("as"); !inCast {
			if begin = param.At.Start; !s.Take("::") {
				continue
			}
		}
		t := pgcatalog.ReadType(&s).OID
		types[number] = cmp.Or(types[number], t)
		if (t == pgvalue.Interval || counts && isWhole(t)) && (!inCast || s.Take(")")) {
			copy(out[begin:], strings.Repeat(" ", s.Token.At.Start-begin))
			copy(out[param.At.Start:], s.Written(param))
		}
	}
	return string(out), types
}

func isWhole(t pgvalue.OID) bool { return t == pgvalue.Int2 || t == pgvalue.Int4 || t == pgvalue.Int8 }

func (c *conn) typesOfPlaces(ctx context.Context, st *statement) error {
	session, err := c.identify(false)
	if err != nil {
		return err
	}
	if st.catalog != nil {
		_, err := c.describeCatalog(ctx, session, st)
		return err
	}
	sig, err := c.signatureUnbound(ctx, session, st)
	for i, name := range st.paramNames {
		st.paramTypes[i] = cmp.Or(st.paramTypes[i], placeOf(sig, name))
	}
	st.noteFloats(sig)
	return err
}

// signatureUnbound assumes the types that are known: now() - $1 binds only with an interval. A text may stand for a value of any type.
func (c *conn) signatureUnbound(ctx context.Context, session *api.Session, st *statement) (api.Signature, error) {
	examples := map[string]schema.Value{}
	for i, name := range st.paramNames {
		if sample := sampleOf(st.paramTypes[i]); sample.Kind != schema.KindText {
			examples[name] = sample.Value
		}
	}
	return session.SignatureAssuming(ctx, api.Request{Base: c.base, Text: st.text, Dialect: st.dialect}, examples)
}

// placeOf returns the type that the place of a parameter asks for, or text.
func placeOf(sig api.Signature, name string) pgvalue.OID {
	if slices.Contains(sig.Durations, name) {
		return pgvalue.Interval
	}
	t := pgvalue.Of(sig.ParamTypes[name])
	if t == pgvalue.TextArray {
		return pgvalue.Of(sig.ElementTypes[name]).Type().Array
	}
	return t
}

// decodedSize bounds the memory that parameters take once they are decoded.
func decodedSize(types []pgvalue.OID, params [][]byte) (size int64) {
	const valueBytes = 128
	for i, data := range params {
		if size += int64(len(data)) + valueBytes; i < len(types) && types[i].Type().Element != 0 {
			size += valueBytes * int64(min(len(data)/2, schema.MaxListValues))
		}
	}
	return size
}

func (c *conn) decodeParams(st *statement, m *pgproto3.Bind) ([]pgvalue.Value, error) {
	types := st.paramTypes
	formats := formatCodes(m.ParameterFormatCodes)
	if len(m.Parameters) != len(types) || !formats.fit(len(types)) {
		return nil, violation("the statement has %d parameters, and got %d values in %d formats", len(types), len(m.Parameters), len(formats))
	}
	values := make([]pgvalue.Value, len(types))
	for i, data := range m.Parameters {
		if data == nil {
			continue
		}
		format := pgvalue.Format{Type: types[i], Binary: formats.binary(i), Zone: c.settings.zone}
		var err error
		if st.ofService() {
			values[i], err = decodeForService(format, data)
		} else {
			values[i], err = format.Decode(data)
		}
		if err != nil {
			return nil, badParam(i, err)
		}
	}
	return values, nil
}

// decodeForService also takes the intervals and numerics that only a literal can express.
func decodeForService(format pgvalue.Format, data []byte) (pgvalue.Value, error) {
	if format.Type == pgvalue.Interval {
		length, err := format.DecodeInterval(data)
		return intervalParam(length), err
	}
	format.KeepsLongNumbers = true
	v, err := format.Decode(data)
	if format.Type == pgvalue.Numeric && v.Kind == schema.KindText {
		v.Literal = v.S
	}
	return v, err
}

// intervalParam has a literal unless a duration says it all. The binder takes each full 24 hours of that for a day of the calendar.
func intervalParam(length calendar.Interval) (v pgvalue.Value) {
	var fits bool
	v.Value, fits = pgvalue.ValueOfInterval(length)
	if v.Kind != schema.KindDuration || v.I/calendar.Day != length.Days {
		v.Literal = "INTERVAL '" + length.String() + "'"
	}
	if !fits {
		v.S = length.String() // which a place that takes no literal, such as WITHIN $1, refuses
	}
	return v
}

func badParam(i int, why error) error {
	return stateError{diag.New(diag.Type, diag.Span{}, "the parameter $%d %v", i+1, why), stateBadValue}
}

// request returns a statement with its values as the service takes them. Numbers with decimals need to know their places.
func (c *conn) request(ctx context.Context, session *api.Session, st *statement, values []pgvalue.Value) (req api.Request, err error) {
	req = api.Request{Base: c.base, Text: st.text, Dialect: st.dialect, DialectIsDefault: st.dialectIsDefault, Zone: c.settings.zone}
	// Some statements have Muster's meaning in both dialects. Whoever has chosen that dialect needs no warning.
	req.WarnOfDifferences = st.dialect == ast.PostgreSQL
	req.Literals = st.literals(values)
	if req.Params, err = st.params(values); err != nil || st.atFloat != nil || !slices.ContainsFunc(st.paramTypes, hasDecimals) {
		return req, err
	}
	sig, err := session.SignatureAssuming(ctx, req, nil)
	if err != nil {
		return req, err
	}
	st.noteFloats(sig)
	req.Params, err = st.params(values)
	return req, err
}

// noteFloats waits for values with which the whole statement binds: date_trunc($1, time) hides the places behind it until then.
func (st *statement) noteFloats(sig api.Signature) {
	if sig.Partial {
		return
	}
	st.atFloat = make([]bool, len(st.paramNames))
	for i, name := range st.paramNames {
		t := placeOf(sig, name)
		st.atFloat[i] = cmp.Or(t.Type().Element, t) == pgvalue.Float8
	}
}

func hasDecimals(t pgvalue.OID) bool {
	t = cmp.Or(t.Type().Element, t)
	return t == pgvalue.Float4 || t == pgvalue.Float8 || t == pgvalue.Numeric
}

func (st *statement) params(values []pgvalue.Value) (params map[string]schema.Value, err error) {
	for i, name := range st.paramNames {
		if params == nil {
			params = make(map[string]schema.Value, len(values))
		}
		if name == "" {
			continue
		}
		if values[i].Elements == nil {
			params[name] = st.single(i, values[i].Value)
			continue
		}
		if params[name], err = st.list(i, values[i].Elements); err != nil {
			return nil, badParam(i, err)
		}
	}
	return params, nil
}

// single returns a value as the service takes it for a parameter, or for one element of it.
func (st *statement) single(position int, v schema.Value) schema.Value {
	if st.dialect == ast.PostgreSQL {
		return ofOwnType(v, st.paramTypes[position])
	}
	return forPlace(v, st.atFloat != nil && st.atFloat[position])
}

// literals returns api.Request.Literals.
func (st *statement) literals(values []pgvalue.Value) (literals map[string]string) {
	for i, name := range st.paramNames {
		if values[i].Literal == "" {
			continue
		}
		if literals == nil {
			literals = map[string]string{}
		}
		literals[name] = values[i].Literal
	}
	return literals
}

var errElement = errors.New("has an element that is null, or longer than a value of a SET may be")

// list returns an array as the service takes it.
func (st *statement) list(position int, sent []schema.Value) (list schema.Value, err error) {
	kind := schema.KindNull
	elements := make([]schema.Value, len(sent))
	for i, v := range sent {
		elements[i] = st.single(position, v)
		kind = cmp.Or(kind, v.Kind)
	}
	if st.paramTypes[position].Type().Element == pgvalue.Numeric { // whose elements are of several kinds
		kind = schema.KindDecimal
	}
	if slices.Contains(st.outline.Unnested, st.paramNames[position]) {
		list = columnParam(elements, kind)
	} else {
		list, err = setParam(elements)
	}
	return bind.WithElementKind(list, kind), err
}

// setParam makes a SET of an array. Where the binder looks a number or a date up in one, it reads the texts as such.
func setParam(elements []schema.Value) (schema.Value, error) {
	texts := make([]string, len(elements))
	for i, element := range elements {
		if element.Null() || len(element.S) > schema.MaxSetValueBytes {
			return schema.Value{}, errElement
		}
		texts[i] = bind.ValueText(element)
	}
	slices.Sort(texts)
	return schema.Value{Kind: schema.KindSet, Set: slices.Compact(texts)}, nil
}

// columnParam returns an array that has a value for each row of an INSERT. Only its JSON is read; see bind.Options.Params.
func columnParam(elements []schema.Value, kind schema.Kind) schema.Value {
	cells := make([]any, len(elements))
	for i, element := range elements {
		switch {
		case element.Null():
		case element.Kind == schema.KindDate, element.Kind == schema.KindTimestamp, element.Kind == schema.KindDuration:
			cells[i] = element.I
		case element.Kind == schema.KindText && kind != schema.KindDecimal: // among numerics, it is a long one
			cells[i] = element.S
		default:
			cells[i] = json.RawMessage(bind.ValueText(element))
		}
	}
	text, _ := json.Marshal(cells) // they are texts, booleans and finite numbers
	return schema.Value{Kind: schema.KindSet, S: string(text)}
}

// forPlace makes a number with decimals a FLOAT beside a FLOAT, and exact elsewhere. So arithmetic with a DECIMAL stays exact, and
// 0.1 finds the FLOAT that prints as 0.1.
func forPlace(v schema.Value, atFloat bool) schema.Value {
	switch {
	case v.Kind == schema.KindFloat && !atFloat:
		v, _ = api.FloatParam(v.F) // Decode has refused what is infinite
	case v.Kind == schema.KindDecimal && atFloat:
		nearest, _ := strconv.ParseFloat(bind.ValueText(v), 64) // they are digits
		v = schema.Value{Kind: schema.KindFloat, F: nearest}
	}
	return v
}

// ofOwnType is forPlace in the dialect postgresql, where the binder compares numbers as PostgreSQL does, and divides by their types.
func ofOwnType(v schema.Value, t pgvalue.OID) schema.Value {
	if v.Kind == schema.KindInt && t == pgvalue.Numeric {
		v.Kind = schema.KindDecimal
	}
	return v
}

// sampleOf returns some value of a type, with which a statement may bind.
func sampleOf(t pgvalue.OID) pgvalue.Value {
	if t.Type().Element != 0 {
		return pgvalue.Value{Elements: []schema.Value{}}
	}
	for _, kind := range []schema.Kind{schema.KindBool, schema.KindInt, schema.KindFloat, schema.KindDecimal, schema.KindDate, schema.KindTimestamp, schema.KindDuration} {
		if pgvalue.Of(schema.Type{Kind: kind}) == t || kind == schema.KindInt && isWhole(t) {
			return pgvalue.Value{Value: schema.Value{Kind: kind, I: 1, F: 1}}
		}
	}
	return pgvalue.Value{Value: schema.Value{Kind: schema.KindText}}
}
