package complete

import (
	"strings"

	"github.com/musterdb/muster/query/lex"
	"github.com/musterdb/muster/storage/schema"
)

// clauseWords are the keywords of statements; those of conditions are the lexer's.
var clauseWords = func() map[string]bool {
	m := map[string]bool{}
	for _, w := range strings.Fields(`ENGLISH EVERY FORMAT JSON LISTS LOOKUP LOOKUPS OBJECT OBJECTS OVERLAP POPULATION REFRESH START WATCH WATERFALL WATERFALLS
		ADD AGAIN ALTER ANALYZE ASC ATTRIBUTE ATTRIBUTES BASE BASES BY CALENDAR CONTACT COPY COUNT CREATE DELETE
		DESC DESCRIBE DROP ERROR EVENTS EXISTS EXPLAIN HISTORY IF KEEP KEY KILL INTO LIVE MERGE NOW OF PERIODS PERSONAL QUERIES REJECTS REMOVE RENAME REPLACE SEGMENTS
		SET SHOW SKIP STATIC STORAGE THAN TIME TO TRACK UPDATE UPSERT USE ZONE
		PARKED PAUSE POST RESEND RESUME TRIGGER TRIGGERS
		AUDIT GRANT GRANTS GROUPS NODES PASSWORD REVOKE ROLES TOKEN TOKENS USER USERS
		BOOL INT FLOAT DECIMAL TEXT DATE TIMESTAMP`) {
		m[w] = true
	}
	for _, w := range lex.Words() {
		m[w] = true
	}
	return m
}()

// isKeyword tells whether a word in capitals can be a keyword.
func isKeyword(upper string) bool { return clauseWords[upper] }

// function is what is said of a function.
type function struct {
	name      string
	signature string
	help      string
	aggregate bool        // over a contact's events, or over contacts
	result    schema.Kind // KindNull where it is that of the argument
}

var functions = []function{
	{"count", "count(event [WITHIN d]) or count(*)", "how many events, contacts or values", true, schema.KindInt},
	{"sum", "sum(event.property [WITHIN d])", "total", true, schema.KindNull},
	{"avg", "avg(event.property [WITHIN d])", "average", true, schema.KindNull},
	{"min", "min(event.property [WITHIN d])", "smallest value", true, schema.KindNull},
	{"max", "max(event.property [WITHIN d])", "largest value", true, schema.KindNull},
	{"distinct", "distinct(event.property [WITHIN d])", "how many different values", true, schema.KindInt},
	{"days", "days(event [WITHIN d])", "on how many days", true, schema.KindInt},
	{"first", "first(event).property", "of the earliest event", true, schema.KindNull},
	{"last", "last(event).property", "of the latest event", true, schema.KindNull},
	{"recency", "recency(event)", "time since the latest event", true, schema.KindDuration},
	{"mode", "mode(event.property [, STRICT])", "the most frequent value", true, schema.KindNull},
	{"share", "share(event[condition])", "which part of the events fits the condition", true, schema.KindDecimal},
	{"median", "median(event.property [WITHIN d])", "the value in the middle", true, schema.KindNull},
	{"p95", "p95(x)", "p1 to p99: 95 of 100 rows have at most that", false, schema.KindNull},
	{"stddev", "stddev(x)", "standard deviation over rows", false, schema.KindFloat},
	{"largest", "largest(event.property, n)", "the n-th largest value", true, schema.KindNull},
	{"smallest", "smallest(event.property, n)", "the n-th smallest value", true, schema.KindNull},
	{"gap", "gap(event)", "mean time between one event and the next", true, schema.KindDuration},
	{"now", "now()", "the statement's clock", false, schema.KindTimestamp},
	{"today", "today()", "the day of the clock", false, schema.KindDate},
	{"date_trunc", "date_trunc('month', x)", "the beginning of the day, week, month, quarter or year", false, schema.KindTimestamp},
	{"hour", "hour(x)", "0 to 23", false, schema.KindInt},
	{"weekday", "weekday(x)", "1 is Monday, 7 Sunday", false, schema.KindInt},
	{"day", "day(x)", "day of the month", false, schema.KindInt},
	{"month", "month(x)", "1 to 12", false, schema.KindInt},
	{"year", "year(x)", "the year", false, schema.KindInt},
	{"years_since", "years_since(birthday)", "whole years, such as an age", false, schema.KindInt},
	{"lower", "lower(text)", "in small letters", false, schema.KindText},
	{"upper", "upper(text)", "in capitals", false, schema.KindText},
	{"length", "length(text)", "how many characters", false, schema.KindInt},
	{"domain", "domain(email)", "what stands after the @", false, schema.KindText},
	{"concat", "concat(a, b, …)", "joined; nulls are left out", false, schema.KindText},
	{"set", "set('a', 'b')", "a SET of texts", false, schema.KindSet},
	{"trim", "trim(text)", "without blanks at its ends", false, schema.KindText},
	{"replace", "replace(text, 'old', 'new')", "in every place", false, schema.KindText},
	{"substring", "substring(text, from [, length])", "characters from 1", false, schema.KindText},
	{"split", "split(text, ',' [, n])", "the parts as a SET, or the n-th", false, schema.KindNull},
	{"regexp_replace", "regexp_replace(text, 'RE2', 'new')", "every match", false, schema.KindText},
	{"parse_date", "parse_date(text, 'DD.MM.YYYY')", "null where it does not fit", false, schema.KindDate},
	{"to_timestamp", "to_timestamp(seconds)", "the instant so long after 1970", false, schema.KindTimestamp},
	{"parse_number", "parse_number(text [, ','])", "null where it does not fit", false, schema.KindDecimal},
	{"coalesce", "coalesce(a, b, …)", "the first that is not null", false, schema.KindNull},
	{"round", "round(x [, decimals])", "rounded half away from zero", false, schema.KindDecimal},
	{"abs", "abs(x)", "without its sign", false, schema.KindDecimal},
	{"least", "least(a, b, …)", "the smallest", false, schema.KindNull},
	{"greatest", "greatest(a, b, …)", "the largest", false, schema.KindNull},
	{"size", "size(set)", "how many values", false, schema.KindInt},
	{"version", "version(text)", "compares 2.10 as later than 2.9", false, schema.KindNull},
	{"distance_km", "distance_km(lat, lon, lat, lon)", "along the earth's surface", false, schema.KindFloat},
	{"bucket", "bucket('name')", "0 to 9999, the same for ever: sampling", false, schema.KindInt},
	{"ntile", "ntile(4, x [DESC] [AMONG condition])", "1 to n: in which of n equal parts of the contacts", false, schema.KindInt},
	{"population", "POPULATION(avg, x [AMONG condition])", "over all contacts", false, schema.KindNull},
	{"anniversary", "anniversary(birthday)", "every yearly return: = and windows", false, schema.KindDate},
	{"local_hour", "local_hour(timezone)", "0 to 23 in the contact's time zone", false, schema.KindInt},
	{"try_cast", "TRY_CAST(x AS type)", "null where it does not fit", false, schema.KindNull},
}

// functionNamed returns the function of that name in any case, or nil.
func functionNamed(name string) *function {
	for i := range functions {
		if strings.EqualFold(functions[i].name, name) {
			return &functions[i]
		}
	}
	return nil
}

// help is what is said of keywords that begin something.
var help = map[string]string{
	"COUNT": "how many contacts match a condition", "SELECT": "columns of contacts or events, groups and aggregates", "EXPLAIN": "how a statement would run",
	"EXPLAIN ANALYZE": "run a statement and measure it", "SHOW": "what there is", "DESCRIBE": "statistics of a name", "CREATE": "a base, attribute, event or segment",
	"CREATE SEGMENT": "a stored condition", "CREATE STATIC SEGMENT": "a stored list of contacts", "CREATE ATTRIBUTE": "of contacts", "CREATE EVENT": "a type of event", "CREATE BASE": "a base of its own contacts",
	"DROP": "a base, attribute, event or segment", "RENAME": "a base, attribute, event or segment", "ALTER": "a base, an attribute, an event or a static segment", "USE": "another base",
	"UPSERT CONTACT": "set attributes of one contact", "UPDATE contacts": "set attributes where a condition holds", "TRACK": "add one event", "DELETE CONTACT": "erase one contact", "MERGE CONTACT": "move all that one contact has to another", "DELETE FROM": "delete events",
	"WATCH SEGMENT": "who enters and who leaves, as it happens", "COPY": "load a file, or write one", "KILL": "end a statement that runs",
	"CREATE WATERFALL": "segments of which a contact is in the first that fits", "CREATE OBJECT": "a type of things that contacts have", "CREATE LOOKUP": "rows that a property of events points to",
	"CREATE LIST": "values for IN LIST", "OVERLAP": "how many contacts are in which segments at once", "EXPLAIN ENGLISH": "a statement as a sentence", "EXPLAIN CONTACT": "why a contact is in a segment or not",
	"UPSERT OBJECT": "set properties of one object", "UPSERT LOOKUP": "set columns of one row", "DELETE OBJECT": "of one contact",
	"CREATE TRIGGER": "post who enters or leaves a live segment to a URL", "PAUSE TRIGGER": "stop sending", "RESUME TRIGGER": "go on sending", "RESEND PARKED OF TRIGGER": "send again what kept failing",
	"DID SEQUENCE (": "events that follow one another", "SEQUENCE (": "events that follow one another: a THEN b", "WITHOUT": "… that no such event belongs to", "FOR": "… ANY OF LAST n events ON a property",
	"IN TOP": "… n [PERCENT] BY a value", "IN BOTTOM": "… n [PERCENT] BY a value", "AMONG": "which contacts are ranked", "HAS NO": "has no such object", "SPANNING": "from the first step to the last",
	"ANY OF SAME": "one of the contacts with the same value", "NONE OF SAME": "no contact with the same value", "ALL OF SAME": "each contact with the same value", "IN EACH OF LAST": "… n PERIODS OF d, or CALENDAR MONTHS",
	"DID": "has an event", "DID NOT": "has no such event", "NEVER DID": "has no such event", "IN SEGMENT": "is in a segment", "KNOWN FOR": "was first seen before", "FIRST": "the first such event was …",
	"LAST": "the last such event was …", "WITHIN": "up to now, such as 30d", "DURING": "a calendar period", "SINCE": "from an instant on", "BEFORE": "before an instant, or 10m AGO", "BETWEEN": "both ends included",
	"AT LEAST": "… n TIMES", "AT MOST": "… n TIMES", "EXACTLY": "… n TIMES", "MORE THAN": "… n TIMES", "FEWER THAN": "… n TIMES", "ON AT LEAST": "… n DAYS",
	"IS DISTINCT FROM": "like <>, but null is a value", "LIKE": "% any text, _ one character", "ILIKE": "LIKE in any case", "MATCHES": "a regular expression (RE2)", "HAS": "a set holds a value",
	"AS OF": "under an earlier clock", "GROUP BY": "one row for each group", "HAVING": "a condition on groups", "ORDER BY": "sort", "LIMIT": "at most so many rows",
}
