// Package pgvalue owns PostgreSQL's types, and the text and binary forms of their values in both directions. It knows no messages.
package pgvalue

import (
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// OID is PostgreSQL's number of a type. A client sends 0 for a parameter whose type it leaves to the server.
type OID uint32

// The types that are known, beside their arrays.
const (
	Bool         OID = 16
	Char         OID = 18
	Name         OID = 19
	Int8         OID = 20
	Int2         OID = 21
	Int4         OID = 23
	Regproc      OID = 24
	Text         OID = 25
	ObjectID     OID = 26
	JSON         OID = 114
	Float4       OID = 700
	Float8       OID = 701
	Unknown      OID = 705
	Bpchar       OID = 1042
	Varchar      OID = 1043
	Date         OID = 1082
	Timestamp    OID = 1114
	Timestamptz  OID = 1184
	Interval     OID = 1186
	Numeric      OID = 1700
	Regclass     OID = 2205
	Regtype      OID = 2206
	UUID         OID = 2950
	Regnamespace OID = 4089

	TextArray OID = 1009
)

// Type is a row of pg_type.
type Type struct {
	OID, Array, Element OID
	Name, SQLName       string // int8, bigint
	Size                int16  // bytes; −1 if they vary
	Category            byte
	// Routines is what the names of its functions begin with, as in int8recv. Some drivers know a type by that name.
	Routines string
}

// Types has all that are known.
var Types = withArrays([]Type{
	{Bool, 1000, 0, "bool", "boolean", 1, 'B', "bool"},
	{Char, 1002, 0, "char", `"char"`, 1, 'Z', "char"},
	{Name, 1003, 0, "name", "name", 64, 'S', "name"},
	{Int8, 1016, 0, "int8", "bigint", 8, 'N', "int8"},
	{Int2, 1005, 0, "int2", "smallint", 2, 'N', "int2"},
	{Int4, 1007, 0, "int4", "integer", 4, 'N', "int4"},
	{Regproc, 1008, 0, "regproc", "regproc", 4, 'N', "regproc"},
	{Text, TextArray, 0, "text", "text", -1, 'S', "text"},
	{ObjectID, 1028, 0, "oid", "oid", 4, 'N', "oid"},
	{JSON, 199, 0, "json", "json", -1, 'U', "json_"},
	{Float4, 1021, 0, "float4", "real", 4, 'N', "float4"},
	{Float8, 1022, 0, "float8", "double precision", 8, 'N', "float8"},
	{Bpchar, 1014, 0, "bpchar", "character", -1, 'S', "bpchar"},
	{Varchar, 1015, 0, "varchar", "character varying", -1, 'S', "varchar"},
	{Date, 1182, 0, "date", "date", 4, 'D', "date_"},
	{Timestamp, 1115, 0, "timestamp", "timestamp without time zone", 8, 'D', "timestamp_"},
	{Timestamptz, 1185, 0, "timestamptz", "timestamp with time zone", 8, 'D', "timestamptz_"},
	{Interval, 1187, 0, "interval", "interval", 16, 'T', "interval_"},
	{Numeric, 1231, 0, "numeric", "numeric", -1, 'N', "numeric_"},
	{Regclass, 2210, 0, "regclass", "regclass", 4, 'N', "regclass"},
	{Regtype, 2211, 0, "regtype", "regtype", 4, 'N', "regtype"},
	{UUID, 2951, 0, "uuid", "uuid", 16, 'U', "uuid_"},
	{Regnamespace, 4090, 0, "regnamespace", "regnamespace", 4, 'N', "regnamespace"},
})

func withArrays(types []Type) []Type {
	for _, t := range slices.Clone(types) {
		types = append(types, Type{t.Array, 0, t.OID, "_" + t.Name, t.SQLName + "[]", -1, 'A', "array_"})
	}
	return types
}

// Type returns the type with the number, or the zero Type.
func (oid OID) Type() Type {
	if i := slices.IndexFunc(Types, func(t Type) bool { return t.OID == oid }); i >= 0 {
		return Types[i]
	}
	return Type{}
}

// isSentAsText says whether the binary form of a type is its text.
func (oid OID) isSentAsText() bool {
	return oid == Text || oid == Varchar || oid == Name || oid == JSON
}

var otherNames = map[string]OID{"int": Int4, "decimal": Numeric, "float": Float8, "double": Float8}

// Named returns the type that a name in lower case stands for, or 0.
func Named(name string) OID {
	if i := slices.IndexFunc(Types, func(t Type) bool { return t.Name == name || t.SQLName == name }); i >= 0 {
		return Types[i].OID
	}
	return otherNames[name]
}

var ofKind = map[schema.Kind]OID{
	schema.KindBool: Bool, schema.KindInt: Int8, schema.KindFloat: Float8, schema.KindDecimal: Numeric, schema.KindDate: Date,
	schema.KindTimestamp: Timestamptz, schema.KindDuration: Interval, schema.KindSet: TextArray,
}

// Of returns the type that stands for one of Muster's.
func Of(t schema.Type) OID {
	if oid, ok := ofKind[t.Kind]; ok {
		return oid
	}
	return Text
}

// Column is a column of an answer or of a table.
type Column struct {
	Name     string
	Type     OID
	Modifier int32 // the precision and scale of a numeric; −1 for other types
}

// ColumnOf returns the column for values of one of Muster's types.
func ColumnOf(name string, t schema.Type) Column {
	if t.Kind == schema.KindDecimal {
		return Column{name, Numeric, numericModifier(int32(t.Scale))}
	}
	return Column{name, Of(t), -1}
}

func numericModifier(scale int32) int32 {
	const precision, header = 38, 4
	return (precision<<16 | scale) + header
}

// Digits returns the precision and scale in the modifier of a numeric.
func Digits(modifier int32) (precision, scale int32) {
	return (modifier - 4) >> 16, (modifier - 4) & 0xffff
}

// Columns returns those of an answer.
func Columns(answer *arrow.Schema) []Column {
	columns := make([]Column, answer.NumFields())
	for i := range columns {
		f := answer.Field(i)
		columns[i] = Column{f.Name, OfField(f), -1}
		if t, ok := f.Type.(*arrow.Decimal128Type); ok {
			columns[i].Modifier = numericModifier(t.Scale)
		}
	}
	return columns
}

// sqlTypes are the types that the columns of the dialect postgresql may have in the place of those of their values.
var sqlTypes = map[plan.SQLType]OID{
	plan.SQLInt2: Int2, plan.SQLInt4: Int4, plan.SQLNumeric: Numeric, plan.SQLReal: Float4, plan.SQLTimestamp: Timestamp,
	plan.SQLVarchar: Varchar, plan.SQLName: Name, plan.SQLJSON: JSON,
}

// OfField returns the type of a column.
func OfField(f arrow.Field) OID {
	if name, ok := f.Metadata.GetValue(plan.SQLTypeKey); ok {
		if element, isArray := plan.SQLType(name).Element(); isArray {
			return Named(element).Type().Array
		}
		return sqlTypes[plan.SQLType(name)]
	}
	return ofArrow(f.Type)
}

// CheckRange returns an error if a column of 64-bit integers has a value that does not fit the narrower type in which it is sent.
func CheckRange(values arrow.Array, as OID) error {
	if arrays, ok := values.(*array.String); ok {
		return checkElements(arrays, as.Type().Element)
	}
	wide, ok := values.(*array.Int64)
	if !ok || as != Int2 && as != Int4 {
		return nil
	}
	unused := 64 - 8*as.Type().Size
	for i, v := range wide.Int64Values() {
		if v<<unused>>unused != v && wide.IsValid(i) {
			return diag.New(diag.Overflow, diag.Span{}, "%s out of range", as.Type().SQLName).WithHint("cast to bigint")
		}
	}
	return nil
}

func ofArrow(t arrow.DataType) OID {
	switch t.ID() {
	case arrow.BOOL:
		return Bool
	case arrow.INT32:
		return Int4
	case arrow.UINT32:
		return ObjectID
	case arrow.INT64:
		return Int8
	case arrow.FLOAT64:
		return Float8
	case arrow.DECIMAL128:
		return Numeric
	case arrow.DATE32:
		return Date
	case arrow.TIMESTAMP:
		return Timestamptz
	case arrow.DURATION:
		return Interval
	case arrow.LIST:
		return ofArrow(t.(*arrow.ListType).Elem()).Type().Array
	}
	return Text
}
