package plan

import "strings"

// Named identifies an internal function, which is called through FnNamed. Statements cannot use these names: the binder inserts
// the calls where a dialect needs them. The names are part of the wire format, and a node refuses unknown ones. All are strict: a
// null argument gives a null result.
type Named string

// The named functions. A zone is a constant text. A clock is a TIMESTAMP that stands for what a wall clock shows, as if that were UTC.
const (
	// NamedFail (reason, x, …) fails the statement with a constant reason.
	NamedFail Named = "fail"
	// NamedRecipient (id, address) is the TEXT by which a table of refusals is asked about both, or null if the address is blank.
	NamedRecipient Named = "recipient"
	// NamedTry (x) is x, or null where x fails or does not fit into a column.
	NamedTry Named = "try"
	// NamedFraction (x) is a TEXT with the bytes of an exact number, in which a quotient leaves a shard without rounding.
	NamedFraction Named = "fraction"
	// NamedApproximate (x) is a constant as a quotient that could not stay exact.
	NamedApproximate Named = "approximate"
	// NamedSortKeyHigh (x) and NamedSortKeyLow (x) are the two FLOATs by which a quotient is sorted.
	NamedSortKeyHigh Named = "sort_key_high"
	NamedSortKeyLow  Named = "sort_key_low"
	// NamedSortTail (x) is the TEXT by which quotients are sorted whose NamedSortKeyHigh is equal. It takes the place of NamedSortKeyLow.
	NamedSortTail Named = "sort_tail"
	// NamedExactText (x) is a TEXT that only equal exact numbers share, such as 1/3.
	NamedExactText Named = "exact_text"
	// NamedISOText (t) is the TEXT of an instant by RFC 3339, with the offset of the base's zone.
	NamedISOText Named = "iso_text"
	// NamedInstantText (t, withOffset) and NamedFloatText (x) are the TEXT that PostgreSQL makes of a value.
	NamedInstantText Named = "instant_text"
	NamedFloatText   Named = "float_text"
	// NamedToChar (clock, format) is a TEXT by a constant calendar.Format.
	NamedToChar Named = "to_char"
	// NamedClock (text) is the clock that a text writes, whatever its zone is. A text that is no time fails the statement.
	NamedClock Named = "clock"
	// NamedInstant (text, takesLater) is CAST of a text to TIMESTAMP. A time that the clocks show twice is the later one, or else fails
	// the statement.
	NamedInstant Named = "instant"
	// NamedRezone (t, from, to, FALSE) is the instant at which the clocks of one zone show what those of another show at t; see
	// calendar.Zone.LaterInstant. The nodes of data format 18 read the last argument.
	NamedRezone Named = "rezone"
	// NamedInZone is a node that has its own zone; see InZone. It is as strict as that node.
	NamedInZone Named = "in_zone"
	// NamedStep (t, zone, months, days) is calendar.Zone.Step.
	NamedStep Named = "step"
	// NamedAge (clock, clock, field) is the year, month or day of the time from the second clock to the first, by the calendar.
	NamedAge Named = "age"
	// NamedNumeric (x) is the exact number of the first 15 digits of a FLOAT.
	NamedNumeric Named = "numeric"
	// NamedReal (x) is the nearest number that 32 bits hold, as a FLOAT. One that is too large or too small fails the statement.
	NamedReal Named = "real"
	// NamedRealText (x) and NamedRealNumeric (x) are NamedFloatText and NamedNumeric of such a number, which has 6 digits.
	NamedRealText    Named = "real_text"
	NamedRealNumeric Named = "real_numeric"
	// NamedRoundEven (x) rounds a FLOAT to a whole one, halves to the even.
	NamedRoundEven Named = "round_even"
	// NamedRegexpReplace (text, expression, replacement, all) is FnRegexpReplace of the first match or of all. Of the matches that
	// begin at one place, the longest counts.
	NamedRegexpReplace Named = "regexp_replace"
	// NamedRegexpReplaceFirst (text, expression, replacement) is FnRegexpReplace of the first match.
	NamedRegexpReplaceFirst Named = "regexp_replace_first"
	// NamedRegexpExtract (text, expression, group) is a constant group of the first match, or empty if there is none. Group 0 is the match.
	NamedRegexpExtract Named = "regexp_extract"
	// NamedRegexpSubstring (text, expression) is the first group of the first match, or the match if there is no group.
	NamedRegexpSubstring Named = "regexp_substring"
	// NamedLike (text, pattern, ignoresCase) is LIKE with a pattern of the row, in which a backslash escapes.
	NamedLike Named = "like"
	// NamedNumberText (x, format) is the TEXT of an exact number by a constant NumberFormat.
	NamedNumberText Named = "number_text"
	// NamedJSONString (text) is a text as a string of JSON.
	NamedJSONString Named = "json_string"
	// NamedJSONInstant (text) is the result of NamedInstantText as a string of JSON, in the form of ISO 8601.
	NamedJSONInstant Named = "json_instant"

	// These are PostgreSQL's functions of the same names, with all their arguments.
	NamedLog10       Named = "log10"
	NamedMakeDate    Named = "make_date"
	NamedSubstring   Named = "substring"
	NamedLeft        Named = "left"
	NamedRight       Named = "right"
	NamedLpad        Named = "lpad"
	NamedRpad        Named = "rpad"
	NamedLtrim       Named = "ltrim"
	NamedRtrim       Named = "rtrim"
	NamedInitcap     Named = "initcap"
	NamedReverse     Named = "reverse"
	NamedRepeat      Named = "repeat"
	NamedTranslate   Named = "translate"
	NamedStrpos      Named = "strpos"
	NamedSplitPart   Named = "split_part"
	NamedASCII       Named = "ascii"
	NamedChr         Named = "chr"
	NamedOctetLength Named = "octet_length"
	NamedWidthBucket Named = "width_bucket"
)

// Call returns a call of the function.
func (n Named) Call(result Type, args ...Expr) *Call {
	return &Call{Fn: FnNamed, Args: append([]Expr{TextConst(string(n))}, args...), T: result}
}

// Named returns the function that a call of FnNamed names, and its arguments. It is empty for any other call.
func (x *Call) Named() (Named, []Expr) {
	if x.Fn != FnNamed || len(x.Args) == 0 {
		return "", nil
	}
	name, ok := AsConst(x.Args[0])
	if !ok {
		return "", nil
	}
	return Named(name.Value.S), x.Args[1:]
}

// SQLType is the pg_type name of a PostgreSQL type that shares its representation with another type.
type SQLType string

// SQLTypeKey is the Arrow field metadata key for a column's SQLType.
const SQLTypeKey = "muster.sql_type"

// The SQL types. The empty string means the default type for the value's kind.
const (
	SQLInt2      SQLType = "int2"      // of an INT
	SQLInt4      SQLType = "int4"      // of an INT
	SQLNumeric   SQLType = "numeric"   // of an INT, or of a FLOAT that stands for a quotient
	SQLReal      SQLType = "float4"    // of a FLOAT
	SQLVarchar   SQLType = "varchar"   // of a TEXT
	SQLName      SQLType = "name"      // of a TEXT
	SQLJSON      SQLType = "json"      // of a TEXT
	SQLTimestamp SQLType = "timestamp" // of a TIMESTAMP that is a clock
)

// SQLArray returns the type of an array of a type of PostgreSQL's. Its values are TEXTs in PostgreSQL's form, such as {1,NULL,3}.
func SQLArray(element string) SQLType { return SQLType(element + "[]") }

// Element returns the argument of SQLArray, if the type is that of an array.
func (t SQLType) Element() (name string, isArray bool) { return strings.CutSuffix(string(t), "[]") }
