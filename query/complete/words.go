package complete

import (
	"cmp"
	"strings"

	"github.com/musterdb/muster/query/lex"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// clauseWords are the keywords of statements; those of conditions are the lexer's.
var clauseWords = func() map[string]bool {
	m := map[string]bool{}
	for _, w := range strings.Fields(`AFFINITY ENGLISH EVERY FORMAT FUNNEL JSON LISTS LOOKUP LOOKUPS OBJECT OBJECTS OVERLAP POPULATION REFRESH START WATCH WATERFALL WATERFALLS
		ADD AGAIN ALTER ANALYZE ASC ATTRIBUTE ATTRIBUTES BASE BASES BY CALENDAR CONTACT COPY COUNT CREATE DELETE
		DESC DESCRIBE DROP ERROR EVENTS EXISTS EXPLAIN HISTORY IF KEEP KEY KILL INTO LIVE MERGE NOW OF PER PERIODS PERSONAL QUERIES REJECTS REMOVE RENAME REPLACE SEGMENTS
		SET SHOW SKIP STATIC STORAGE THAN TIME TO TRACK UPDATE UPSERT USAGE USE ZONE CONFLICT DO INSERT NOTHING
		HELD PARKED PAUSE POST RESEND RESUME ROTATE SECRET TEST TRIGGER TRIGGERS UNSET
		PRODUCE SOURCE SOURCES SUPPRESS TRACKING UNSUPPRESS WEBHOOK
		DEFINITIONS VERSIONS CHANGES
		ADDRESS CHANNEL CHANNELS CONSENT FILE REACHABLE REASON REFUSALS SUBSCRIBE UNSUBSCRIBE
		CAMPAIGN CAMPAIGNS CANCEL LIFT REPORT SEND STEP VARIANT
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

// functions are those of [plan.Functions] that are offered.
var functions = func() (all []function) {
	for _, f := range plan.Functions {
		if f.Class != plan.Unlisted {
			all = append(all, function{f.Name, cmp.Or(f.Short, f.Syntax), f.Help, f.Class == plan.EventAggregate, f.Result})
		}
	}
	return all
}()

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
	"CREATE SEGMENT": "a stored condition", "CREATE STATIC SEGMENT": "a stored list of contacts", "CREATE ATTRIBUTE": "of contacts: stored, or computed by AS expression", "CREATE EVENT": "a type of event", "CREATE BASE": "a base of its own contacts",
	"DROP": "a base, attribute, event or segment", "RENAME": "a base, attribute, event or segment", "ALTER": "a base, an attribute, an event or a static segment", "USE": "another base",
	"UPSERT CONTACT": "set attributes of one contact", "UPDATE contacts": "set attributes where a condition holds", "TRACK": "add one event, or one to each contact of an audience", "DELETE CONTACT": "erase one contact", "MERGE CONTACT": "move all that one contact has to another", "DELETE FROM": "delete events",
	"WATCH SEGMENTS": "who enters and who leaves any live segment", "WATCH CHANGES OF": "rows as they are stored, updated and deleted",
	"WATCH SEGMENT": "who enters and who leaves, as it happens", "COPY": "load a file, or write one", "KILL": "end a statement that runs",
	"CREATE WATERFALL": "segments of which a contact is in the first that fits", "CREATE OBJECT": "a type of things that contacts have", "CREATE LOOKUP": "rows that a property of events points to",
	"CREATE LIST": "values for IN LIST", "OVERLAP": "how many contacts are in which segments at once", "EXPLAIN ENGLISH": "a statement as a sentence", "EXPLAIN CONTACT": "why a contact is in a segment or not",
	"FUNNEL (": "how many contacts come to each step: a THEN b", "AFFINITY": "which values of a property go together",
	"INSERT INTO": "add contacts or events", "UPSERT OBJECT": "set properties of one object", "UPSERT LOOKUP": "set columns of one row", "DELETE OBJECT": "of one contact",
	"CREATE TRIGGER": "post who enters or leaves a live segment, or each new event, to a URL", "ROTATE SECRET OF TRIGGER": "sign with a new secret", "PAUSE TRIGGER": "stop sending", "RESUME TRIGGER": "go on sending", "RESEND PARKED OF TRIGGER": "send again what kept failing",
	"TEST TRIGGER": "send one request, and show the answer", "UNSET": "options go back to their defaults",
	"CREATE CAMPAIGN": "a draft of one mail to an audience", "SEND CAMPAIGN": "plan a draft, and hand its mails over", "PAUSE CAMPAIGN": "stop sending for now",
	"RESUME CAMPAIGN": "go on sending", "CANCEL CAMPAIGN": "stop sending for good", "REPORT": "what campaigns and flows have brought",
	"CREATE SOURCE": "take rows from tracking SDKs, a webhook or Kafka", "PAUSE SOURCE": "stop taking rows", "RESUME SOURCE": "go on taking rows", "ROTATE KEY OF SOURCE": "get a new key",
	"DID SEQUENCE (": "events that follow one another", "SEQUENCE (": "events that follow one another: a THEN b", "WITHOUT": "… that no such event belongs to", "FOR": "… ANY OF LAST n events ON a property",
	"IN TOP": "… n [PERCENT] BY a value", "IN BOTTOM": "… n [PERCENT] BY a value", "AMONG": "which contacts are ranked", "HAS NO": "has no such object", "SPANNING": "from the first step to the last",
	"ANY OF SAME": "one of the contacts with the same value", "NONE OF SAME": "no contact with the same value", "ALL OF SAME": "each contact with the same value", "IN EACH OF LAST": "… n PERIODS OF d, or CALENDAR MONTHS",
	"DID": "has an event", "DID NOT": "has no such event", "NEVER DID": "has no such event", "IN SEGMENT": "is in a segment", "KNOWN FOR": "was first seen before", "FIRST": "the first such event was …",
	"LAST": "the last such event was …", "WITHIN": "up to now, such as 30d", "DURING": "a calendar period", "SINCE": "from an instant on", "BEFORE": "before an instant, or 10m AGO", "BETWEEN": "both ends included",
	"AT LEAST": "… n TIMES", "AT MOST": "… n TIMES", "EXACTLY": "… n TIMES", "MORE THAN": "… n TIMES", "FEWER THAN": "… n TIMES", "ON AT LEAST": "… n DAYS",
	"IS DISTINCT FROM": "like <>, but null is a value", "LIKE": "% any text, _ one character", "ILIKE": "LIKE in any case", "MATCHES": "a regular expression (RE2)", "HAS": "a set holds a value",
	"PER":   "… property: the events with one value count as one",
	"AS OF": "under an earlier clock", "GROUP BY": "one row for each group", "HAVING": "a condition on groups", "QUALIFY": "a condition on window functions", "OFFSET": "without the first rows", "ORDER BY": "sort", "LIMIT": "at most so many rows",
}
