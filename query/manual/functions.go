package manual

import (
	"cmp"
	"slices"

	"github.com/musterdb/muster/query/plan"
)

// Entry is one operator, function or clause of an expression.
type Entry struct {
	Name    string
	Syntax  string
	Types   string // of the operands and the result
	Nulls   string
	Example string // an expression over the sample base, of the contact anna
	Answer  string // what it is, as CSV shows it; NULL for nothing
}

// SampleClock is the instant under which the examples are asked.
const SampleClock = "2026-04-01 12:00"

// Sample are the statements that make the base of the examples, with the one contact anna, who they ask about, and
// two others.
var Sample = []string{
	"CREATE ATTRIBUTE country TEXT", "CREATE ATTRIBUTE email TEXT", "CREATE ATTRIBUTE app TEXT", "CREATE ATTRIBUTE timezone TEXT",
	"CREATE ATTRIBUTE account TEXT", "CREATE ATTRIBUTE age INT", "CREATE ATTRIBUTE ltv DECIMAL(2)", "CREATE ATTRIBUTE lat FLOAT", "CREATE ATTRIBUTE lon FLOAT",
	"CREATE ATTRIBUTE birthday DATE", "CREATE ATTRIBUTE signup_at TIMESTAMP", "CREATE ATTRIBUTE tags SET", "CREATE ATTRIBUTE wishes SET",
	"CREATE ATTRIBUTE vip BOOL", "CREATE ATTRIBUTE unknown INT",
	"CREATE EVENT visit (page TEXT)", "CREATE EVENT purchase (amount DECIMAL(2), category TEXT, store_id TEXT)",
	"CREATE EVENT sent (message KEY)", "CREATE EVENT open (message KEY)",
	"CREATE OBJECT pet (species TEXT, born DATE)", "CREATE LOOKUP store (city TEXT) KEY store_id", "CREATE LIST eu ('AT', 'DE', 'PL')",
	"UPSERT CONTACT 'anna' SET country = 'PL', email = 'Anna@Shop.example', app = '2.9.1', timezone = 'Europe/Warsaw', account = 'acme', age = 34, ltv = 1234.50",
	"UPSERT CONTACT 'anna' SET lat = 52.23, lon = 21.01, birthday = '1991-04-05', signup_at = '2026-01-15 10:00', tags = tags + 'new', vip = TRUE, created_at = '2026-01-15 10:00'",
	"UPSERT CONTACT 'anna' SET tags = tags + 'sale', wishes = wishes + 'sale'",
	"UPSERT CONTACT 'ben' SET country = 'DE', account = 'acme', age = 20, ltv = 10.00, created_at = '2026-01-01'",
	"UPSERT CONTACT 'cleo' SET country = 'US', age = 50, ltv = 500.00, created_at = '2026-01-01'",
	"UPSERT LOOKUP store 's1' (city = 'Porto')",
	"UPSERT OBJECT pet 'p1' FOR 'anna' (species = 'cat', born = '2020-05-01')",
	"TRACK visit FOR 'anna' AT '2026-03-01 09:00' (page = '/shoes')",
	"TRACK visit FOR 'anna' AT '2026-03-30 09:00' (page = '/hats')",
	"TRACK purchase FOR 'anna' AT '2026-03-01 09:30' (amount = 80.00, category = 'shoes', store_id = 's1')",
	"TRACK purchase FOR 'anna' AT '2026-03-10 09:00' (amount = 20.00, category = 'hats')",
	"TRACK purchase FOR 'anna' AT '2026-03-30 10:00' (amount = 50.00, category = 'hats')",
	"TRACK sent FOR 'anna' AT '2026-03-20' (message = 'm1')", "TRACK sent FOR 'anna' AT '2026-03-27' (message = 'm2')",
	"TRACK open FOR 'anna' AT '2026-03-21' (message = 'm1')",
	"TRACK purchase FOR 'ben' AT '2026-03-01 09:30' (amount = 5.00, category = 'hats')",
	"CREATE SEGMENT rich AS ltv > 400",
	"CREATE LIVE SEGMENT buyers AS DID purchase",
	"CREATE WATERFALL ages AS young: age < 30, middle: age < 45, rest",
}

const (
	anyNull = "null if an operand is"
	noNull  = "never null or unknown"
)

// Operators are the tests and operators of expressions.
var Operators = []Entry{
	{"AND", "a AND b", "BOOL", "false if one is false, else unknown if one is unknown", "age > 30 AND vip", "true"},
	{"OR", "a OR b", "BOOL", "true if one is true, else unknown if one is unknown", "unknown > 1 OR vip", "true"},
	{"NOT", "NOT a", "BOOL", "unknown stays unknown", "NOT unknown = 1", "NULL"},
	{"= <> < <= > >=", "x = y", "two numbers, texts, dates or times", "unknown if an operand is null", "ltv >= 1234.5", "true"},
	{"BETWEEN", "x [NOT] BETWEEN low AND high", "as <= ; both ends count", "unknown if it cannot be decided", "age BETWEEN 30 AND 34", "true"},
	{"IN", "x [NOT] IN (a, b, …)", "as =", "unknown if x is null, or nothing fits and one of the values is null", "country IN ('PL', 'DE')", "true"},
	{"IN LIST", "x [NOT] IN LIST name", "TEXT, KEY, numbers, DATE, TIMESTAMP", "unknown if x is null", "country IN LIST eu", "true"},
	{"IS NULL", "x IS [NOT] NULL", "any", noNull, "unknown IS NULL", "true"},
	{"IS DISTINCT FROM", "x IS [NOT] DISTINCT FROM y", "as =", noNull + "; null equals null", "unknown IS DISTINCT FROM 3", "true"},
	{"LIKE", "x [NOT] LIKE pattern", "TEXT; % is any run, _ one character", anyNull, "country LIKE 'P_'", "true"},
	{"ILIKE", "x [NOT] ILIKE pattern", "as LIKE, in either case", anyNull, "email ILIKE 'anna@%'", "true"},
	{"STARTS WITH", "x [NOT] STARTS WITH text", "TEXT", anyNull, "email STARTS WITH 'Anna'", "true"},
	{"ENDS WITH", "x [NOT] ENDS WITH text", "TEXT", anyNull, "email ENDS WITH '.example'", "true"},
	{"CONTAINS", "x [NOT] CONTAINS text", "TEXT", anyNull, "email CONTAINS 'shop'", "false"},
	{"MATCHES", "x [NOT] MATCHES pattern", "TEXT; RE2, anywhere in it", anyNull, "email MATCHES '^[A-Z]'", "true"},
	{"HAS", "set HAS text", "SET", "unknown if the set is null", "tags HAS 'new'", "true"},
	{"HAS ANY, ALL, NONE", "set HAS ANY (a, b) | ALL (…) | NONE (…)", "SET; a list or another set", "unknown if a set is null", "tags HAS ALL ('new', 'sale')", "true"},
	{"SUBSET OF", "set SUBSET OF set", "SET", anyNull, "wishes SUBSET OF tags", "true"},
	{"+ -", "x + y", "numbers, exactly; times and durations; days and durations", anyNull, "ltv - age", "1200.50"},
	{"||", "x || y", "TEXT, as concat(x, y)", "nulls are left out", "country || ' ' || age", "PL 34"},
	{"*", "x * y", "numbers, exactly; a duration and a number", anyNull, "age * 2", "68"},
	{"/", "x / y", "numbers, an exact quotient; durations", anyNull + ", or y is 0", "1 / 3", "0.333333"},
	{"PERCENT", "n PERCENT", "a hundredth of n", noNull, "40 PERCENT", "0.40"},
	{"CASE", "CASE WHEN a THEN x [WHEN …] [ELSE y] END", "the widest type of its arms", "null where no arm holds and there is no ELSE", "CASE WHEN age < 18 THEN 'minor' ELSE 'adult' END", "adult"},
	{"TRY_CAST", "TRY_CAST(x AS type)", "any type that an attribute may have", "null where x does not fit", "TRY_CAST('12' AS INT) + 1", "13"},
	{"WITHIN", "x WITHIN 30d", "DATE, TIMESTAMP, or a clause's events", "unknown if x is null", "signup_at WITHIN 90d", "true"},
	{"WITHIN NEXT", "x WITHIN NEXT 7d", "DATE, TIMESTAMP", "unknown if x is null", "ANNIVERSARY(birthday) WITHIN NEXT 7d", "true"},
	{"WITHIN AFTER, BEFORE", "WITHIN d AFTER x | BEFORE x", "x is a time of the contact", "no event lies in it if x is null", "DID visit WITHIN 60d AFTER signup_at", "true"},
	{"BETWEEN AGO", "BETWEEN 90d AND 30d AGO", "as WITHIN", "as WITHIN", "DID visit BETWEEN 90d AND 30d AGO", "true"},
	{"BEFORE AGO", "BEFORE 30d AGO", "as WITHIN", "as WITHIN", "DID purchase BEFORE 30d AGO", "true"},
	{"SINCE, BEFORE", "SINCE '2026-03-01' | BEFORE '2026-03-01'", "as WITHIN", "as WITHIN", "DID purchase BEFORE '2026-03-01'", "false"},
	{"DURING", "DURING TODAY | LAST MONTH | '2026-03' | a TO b", "as WITHIN; in the base's zone", "as WITHIN", "DID purchase DURING LAST MONTH", "true"},
	{"IN EACH OF LAST", "IN EACH OF LAST 3 CALENDAR MONTHS | PERIODS OF 30d", "a DID clause", noNull, "DID purchase IN EACH OF LAST 2 CALENDAR MONTHS", "false"},
	{"IN TIME ZONE", "… IN TIME ZONE 'Europe/Paris'", "after a window", "as the window", "DID visit DURING '2026-03-01' IN TIME ZONE '-05:00'", "true"},
	{"DID", "DID [NOT] event[…] [AT LEAST n TIMES] [window]", "BOOL", noNull, "DID purchase[category = 'hats'] AT LEAST TWICE WITHIN 30d", "true"},
	{"NEVER DID", "NEVER DID event[…]", "BOOL", noNull, "NEVER DID purchase[category = 'books']", "true"},
	{"ON DAYS", "DID event ON AT LEAST n DAYS [window]", "BOOL", noNull, "DID visit ON AT LEAST 2 DAYS", "true"},
	{"WITHOUT", "DID a WITHOUT b[…a.property…]", "BOOL", noNull, "DID sent WITHOUT open[message = sent.message]", "true"},
	{"OF LAST", "DID a FOR ANY | NONE | ALL | AT LEAST n OF LAST m b ON property", "BOOL", noNull, "DID open FOR ALL OF LAST 2 sent ON message", "false"},
	{"SEQUENCE", "DID SEQUENCE (a THEN [NOT | NEXT] b [WITHIN d] …) [SPANNING d] [window]", "BOOL", noNull, "DID SEQUENCE (visit THEN purchase WITHIN 1h)", "true"},
	{"FIRST, LAST, nTH", "FIRST | LAST | 2ND event[…] window", "BOOL", noNull, "2ND purchase WITHIN 30d", "true"},
	{"KNOWN FOR", "KNOWN FOR 30d", "BOOL", noNull, "KNOWN FOR 30d", "true"},
	{"HAS object", "HAS [NO] object[…]", "BOOL", noNull, "HAS pet[species = 'cat']", "true"},
	{"IN SEGMENT", "IN SEGMENT a [AS OF x | FOR d] | IN ANY SEGMENT (a, b)", "BOOL", noNull, "IN SEGMENT rich AND IN SEGMENT ages.middle", "true"},
	{"ENTERED, LEFT", "ENTERED | LEFT SEGMENT a window, of a live segment", "BOOL", noNull, "LEFT SEGMENT buyers WITHIN 7d", "false"},
	{"IN TOP, BOTTOM", "IN TOP n [PERCENT] BY x [AMONG a]", "BOOL; x has an order", noNull + "; false outside of the population", "IN TOP 1 BY ltv", "true"},
	{"ntile", "ntile(n, x [DESC] [AMONG a])", "INT from 1 to n", "null outside of the population", "ntile(3, age)", "2"},
	{"POPULATION", "POPULATION(avg | sum | min | max | median | p75 | stddev | count, x [AMONG a])", "as the aggregate", "null over nobody; count 0", "POPULATION(median, ltv)", "500.00"},
	{"OF SAME", "ANY | NONE | ALL OF SAME attribute (a)", "BOOL", noNull + "; false if the attribute is null", "ALL OF SAME account (age >= 20)", "true"},
	{"COUNT OF SAME", "COUNT OF SAME attribute (a)", "INT", "null if the attribute is", "COUNT OF SAME account (DID purchase)", "2"},
	{"look-up", "event[lookup.column …]", "the column's", "null where the key has no row", "DID purchase[store.city = 'Porto']", "true"},
	{"JSON", "JSON 'tree'", "a condition as a JSON tree (tree.schema.json)", "as its condition", `JSON '{"type":"compare","op":">","x":{"name":"age"},"y":30}'`, "true"},
}

// Functions are the functions of single values and the aggregates over a contact's events, by name.
var Functions = func() (all []Entry) {
	for _, f := range plan.Functions {
		if f.Class.Listed() {
			all = append(all, Entry{f.Name, f.Syntax, f.Types, f.Nulls, f.Example, f.Answer})
		}
	}
	slices.SortFunc(all, func(a, b Entry) int { return cmp.Compare(a.Name, b.Name) })
	return all
}()
