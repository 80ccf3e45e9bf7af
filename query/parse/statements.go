package parse

import (
	"slices"
	"strings"
)

// forms are the statements by their first word, or by their first two.
var forms = map[string]*form{
	"COUNT": {"COUNT condition [AS OF instant]",
		[]clause{{words: "COUNT", joins: "AND OR"}, {words: "AS OF"}}, production[countStmt](), countHints},
	"SELECT": {selectShape, selectClauses, (*parser).selectStatement, nil},
	"WITH":   {"WITH name AS (SELECT …), … SELECT … FROM name", selectClauses, nil, nil},
	"UPDATE": {"UPDATE contacts SET attribute = value, … WHERE condition",
		[]clause{{words: "UPDATE"}, {words: "SET", need: true, joins: ","}, {words: "WHERE", joins: "AND OR"}, returningClause}, production[updateStmt](), updateHints},
	"DELETE FROM": {"DELETE FROM contacts | event WHERE condition [NOW [SUPPRESS (attribute, …)]]",
		[]clause{{words: "DELETE FROM"}, {words: "WHERE", joins: "AND OR"}, returningClause, {words: "WITH (", silent: true}}, production[deleteEventsStmt](), nil},
	"CREATE SEGMENT": {segmentShape, segmentClauses("CREATE SEGMENT"), production[createSegmentStmt](), segmentHints},
	"CREATE STATIC":  {segmentShape, segmentClauses("CREATE STATIC SEGMENT"), production[createSegmentStmt](), segmentHints},
	"CREATE LIVE": {segmentShape, segmentClauses("CREATE LIVE SEGMENT", clause{words: "REFRESH EVERY"}),
		production[createSegmentStmt](), segmentHints},
	"CREATE OR": {segmentShape, segmentClauses("CREATE OR REPLACE"), production[createSegmentStmt](), segmentHints},
	"CREATE WATERFALL": {waterfallShape, []clause{{words: "CREATE WATERFALL"}, {words: "AS", need: true, joins: "AND OR ,"}, definitionOptions},
		production[createWaterfallStmt](), segmentHints},
	"CREATE OR WATERFALL": {waterfallShape, []clause{{words: "CREATE OR REPLACE WATERFALL"}, {words: "AS", need: true, joins: "AND OR ,"}, definitionOptions},
		production[createWaterfallStmt](), segmentHints},
	"OVERLAP":  {"OVERLAP a, b, … [AS OF instant]", []clause{{words: "OVERLAP", joins: ","}, {words: "AS OF"}}, production[overlapStmt](), overlapHints},
	"FUNNEL":   {funnelShape, funnelClauses, production[funnelStmt](), funnelHints},
	"AFFINITY": {affinityShape, affinityClauses, production[affinityStmt](), affinityHints},
	"WATCH SEGMENT": {watchShape, []clause{{words: "WATCH SEGMENT", joins: ","}, {words: "FROM"}, {words: "WITH ("}},
		production[watchStmt](), watchHints},
	"CREATE OBJECT":    {"CREATE OBJECT name (property type, …)", []clause{{words: "CREATE OBJECT"}, {words: "("}}, production[createObjectStmt](), objectHints},
	"CREATE LOOKUP":    lookupForm("CREATE LOOKUP"),
	"CREATE OR LOOKUP": lookupForm("CREATE OR REPLACE LOOKUP"),
	"CREATE LIST":      {listShape, []clause{{words: "CREATE LIST"}, {words: "("}, definitionOptions}, production[createListStmt](), nil},
	"CREATE OR LIST":   {listShape, []clause{{words: "CREATE OR REPLACE LIST"}, {words: "("}, definitionOptions}, production[createListStmt](), nil},
	"ALTER LIST": {"ALTER LIST name ADD value, …, or ALTER LIST name REMOVE value, …",
		[]clause{{words: "ALTER LIST", joins: "REMOVE"}, {words: "ADD", need: true, joins: ","}, {words: "REMOVE", silent: true, joins: ","}},
		production[alterListStmt](), nil},
	"ALTER OBJECT": {"ALTER OBJECT name ADD (property type, …), ALTER OBJECT name DROP property, ALTER OBJECT name property TYPE type [ON ERROR NULL], or ALTER OBJECT name [property] WITH (display_name = 'text')",
		[]clause{{words: "ALTER OBJECT", joins: "DROP TYPE"}, {words: "ADD (", need: true}, {words: "DROP", silent: true}, {words: "TYPE", silent: true}, {words: "ON ERROR NULL"}},
		production[alterEventStmt](), nil},
	"UPSERT OBJECT": {"UPSERT OBJECT name 'id' FOR 'contact' [(property = value, …)]",
		[]clause{{words: "UPSERT OBJECT"}, {words: "FOR", need: true}, {words: "("}}, production[upsertObjectStmt](), setHints},
	"UPSERT LOOKUP": {"UPSERT LOOKUP name 'key' [(column = value, …)]",
		[]clause{{words: "UPSERT LOOKUP"}, {words: "("}}, production[upsertLookupStmt](), setHints},
	"DELETE OBJECT": {"DELETE OBJECT name 'id' FOR 'contact'", []clause{{words: "DELETE OBJECT"}, {words: "FOR", need: true}},
		production[deleteObjectStmt](), deleteHints},
	"DELETE LOOKUP": {"DELETE LOOKUP name 'key'", []clause{{words: "DELETE LOOKUP"}}, production[deleteLookupStmt](), deleteHints},
	"EXPLAIN":       {"EXPLAIN [ANALYZE | ENGLISH | FORMAT JSON] statement", []clause{{words: "EXPLAIN"}}, production[explainStmt](), nil},
	"EXPLAIN CONTACT": {explainContactShape, []clause{{words: "EXPLAIN CONTACT"}, {words: "WHERE", need: true, joins: "AND OR"}, {words: "AS OF"}},
		production[explainContactStmt](), explainHints},
	"ALTER SEGMENT": {"ALTER SEGMENT name ADD 'id', …, ALTER SEGMENT name REMOVE 'id', …, or ALTER SEGMENT name WITH (description = 'text', labels = ('text', …))",
		[]clause{{words: "ALTER SEGMENT", joins: "REMOVE WITH"}, {words: "ADD", need: true, joins: ","}, {words: "REMOVE", silent: true, joins: ","}},
		production[alterSegmentStmt](), map[string]string{"AS": "a condition is changed by CREATE OR REPLACE SEGMENT name AS condition"}},
	"ALTER WATERFALL": {"ALTER WATERFALL name WITH (description = 'text', labels = ('text', …))",
		[]clause{{words: "ALTER WATERFALL"}, {words: "WITH (", need: true}},
		production[alterWaterfallStmt](), map[string]string{"AS": changeParts, "ADD": changeParts, "REMOVE": changeParts, "DROP": changeParts}},
	"SHOW VERSIONS": versionsForm("SHOW"), "DROP VERSIONS": versionsForm("DROP"),
	"DESCRIBE": {"DESCRIBE contacts, or DESCRIBE [BASE | ATTRIBUTE | EVENT | SEGMENT | OBJECT | LOOKUP | LIST | WATERFALL] name",
		[]clause{{words: "DESCRIBE"}}, production[describeStmt](), nil},
	"SHOW CONTACT": {"SHOW CONTACT 'id' [LIMIT n]", []clause{{words: "SHOW CONTACT"}, {words: "LIMIT"}}, production[showContactStmt](), nil},
	"SHOW HISTORY": {"SHOW HISTORY OF SEGMENT name [LIMIT days]", []clause{{words: "SHOW HISTORY OF SEGMENT"}, {words: "LIMIT"}}, production[showHistoryStmt](), nil},
	"SHOW SEGMENTS": {"SHOW SEGMENTS [OF CONTACT 'id' | OF CONTACTS 'id', …] [REFRESH EVERY 5m]",
		[]clause{{words: "SHOW SEGMENTS"}, {words: "OF CONTACT", joins: ","}, {words: "REFRESH EVERY"}}, production[showSegmentsStmt](), nil},
	"KILL": {"KILL n", []clause{{words: "KILL"}}, production[killStmt](), nil},
	"USE":  {"USE base", []clause{{words: "USE"}}, production[useStmt](), nil},
	"CREATE BASE": {"CREATE BASE name [WITH (timezone = 'Europe/Warsaw', schema = open, spread = 4, widen_to_text = true)]",
		[]clause{{words: "CREATE BASE"}, {words: "WITH ("}}, production[createBaseStmt](), nil},
	"ALTER BASE": {"ALTER BASE name WITH (widen_to_text = false)",
		[]clause{{words: "ALTER BASE"}, {words: "WITH (", need: true}}, production[alterBaseStmt](),
		map[string]string{"RENAME": "write RENAME BASE name TO name"}},
	"CREATE ATTRIBUTE": {"CREATE ATTRIBUTE name type [PERSONAL] [WITH (display_name = 'text')]",
		[]clause{{words: "CREATE ATTRIBUTE"}, {words: "PERSONAL"}, {words: "WITH (", silent: true}}, production[createAttributeStmt](), nil},
	"CREATE ATTRIBUTE AS": valueForm("CREATE ATTRIBUTE"),
	"CREATE OR ATTRIBUTE": valueForm("CREATE OR REPLACE ATTRIBUTE"),
	"ALTER ATTRIBUTE": {"ALTER ATTRIBUTE name TYPE type [ON ERROR NULL], ALTER ATTRIBUTE name [NOT] PERSONAL, or ALTER ATTRIBUTE name WITH (display_name = 'text')",
		[]clause{{words: "ALTER ATTRIBUTE", joins: "PERSONAL"}, {words: "TYPE", need: true}, {words: "ON ERROR NULL"}}, production[alterAttributeStmt](), nil},
	"CREATE EVENT": {"CREATE EVENT name (property type, …) [ID property] [KEEP 400d] [WITH (display_name = 'text')]",
		[]clause{{words: "CREATE EVENT"}, {words: "("}, {words: "ID"}, {words: "KEEP"}, {words: "WITH (", silent: true}}, production[createEventStmt](), nil},
	"ALTER EVENT": {"ALTER EVENT name ADD (property type, …), ALTER EVENT name DROP property, ALTER EVENT name [DROP] ID property, ALTER EVENT name KEEP 400d, ALTER EVENT name property TYPE type [ON ERROR NULL], or ALTER EVENT name [property] WITH (display_name = 'text')",
		[]clause{{words: "ALTER EVENT", joins: "DROP TYPE"}, {words: "ADD (", need: true}, {words: "DROP", silent: true}, {words: "TYPE", silent: true}, {words: "ON ERROR NULL"}},
		production[alterEventStmt](), nil},
	"DROP": {"DROP BASE | ATTRIBUTE | EVENT | SEGMENT | OBJECT | LOOKUP | LIST | WATERFALL [IF EXISTS] name", []clause{{words: "DROP"}}, production[dropStmt](), nil},
	"RENAME": {"RENAME BASE | ATTRIBUTE | EVENT | SEGMENT | OBJECT | LOOKUP | LIST | WATERFALL name TO name",
		[]clause{{words: "RENAME"}, {words: "TO", need: true}}, production[renameStmt](), nil},
	"UPSERT CONTACT": {"UPSERT CONTACT 'id' [SET attribute = value, …]",
		[]clause{{words: "UPSERT CONTACT"}, {words: "SET", joins: ","}}, production[upsertStmt](), nil},
	"TRACK": {"TRACK event FOR 'id' [AT instant] [ID 'id'] [(property = value, …)]",
		[]clause{{words: "TRACK"}, {words: "FOR", need: true}, {words: "AT"}, {words: "ID"}, {words: "("}}, production[trackStmt](), nil},
	"TRACK FOR contacts": sendForm,
	"DELETE CONTACT": {"DELETE CONTACT 'id', … [NOW [SUPPRESS (attribute, …)]]",
		[]clause{{words: "DELETE CONTACT"}, {words: "NOW"}, {words: "SUPPRESS (", silent: true}}, production[deleteContactStmt](),
		map[string]string{"SUPPRESS": "only an erasure suppresses: write DELETE CONTACT 'id' NOW SUPPRESS (id, email)"}},
	"INSERT":     insertForm,
	"UNSUPPRESS": {"UNSUPPRESS (attribute = 'value', …)", []clause{{words: "UNSUPPRESS"}, {words: "(", need: true}}, production[unsuppressStmt](), nil},
	"MERGE CONTACT": {"MERGE CONTACT 'id' INTO 'id'",
		[]clause{{words: "MERGE CONTACT"}, {words: "INTO", need: true}}, production[mergeContactStmt](),
		map[string]string{"WITH": "the first contact goes INTO the second, which stays"}},
	"COPY": {"COPY contacts | event | object | look-up FROM 'file', … [([*,] [contact BY attribute = expression,] column = expression, …)] [WHERE condition] [WITH (option = value, …)] [ON ERROR SKIP [REJECTS TO 'file']] [AGAIN]",
		[]clause{{words: "COPY"}, {words: "FROM", need: true}, {words: "("}, {words: "WHERE"}, {words: "WITH ("}, {words: "ON ERROR SKIP"}, {words: "REJECTS TO"}, {words: "AGAIN"}},
		production[copyFromStmt](), map[string]string{"TO": "a file is written by COPY (SELECT …) TO 'file.csv'"}},
	"COPY (": {copyToShape,
		[]clause{{words: "COPY"}, {words: "(", need: true}, {words: "TO", need: true}, {words: "WITH ("}}, production[copyToStmt](), nil},
	"SHOW": {"SHOW BASES | ATTRIBUTES | EVENTS | SEGMENTS | WATERFALLS | OBJECTS | LOOKUPS | LISTS | TRIGGERS | SOURCES | DEFINITIONS | STORAGE | USAGE | QUERIES | TOKENS | USERS | GRANTS | NODES | GROUPS | CONTACT 'id'", []clause{{words: "SHOW"}}, production[showStmt](), nil},

	"CREATE TRIGGER":    createTriggerForm("CREATE TRIGGER"),
	"CREATE OR TRIGGER": createTriggerForm("CREATE OR REPLACE TRIGGER"),
	"ALTER TRIGGER":     alterTriggerForm,
	"TEST TRIGGER":      testTriggerForm,
	"PAUSE TRIGGER":     {"PAUSE TRIGGER name", []clause{{words: "PAUSE TRIGGER"}}, production[stopTriggerStmt](), nil},
	"DROP TRIGGER":      {"DROP TRIGGER [IF EXISTS] name", []clause{{words: "DROP TRIGGER"}}, production[stopTriggerStmt](), nil},
	"RESUME TRIGGER": {"RESUME TRIGGER name [FROM 'position' | FROM START | FROM NOW] [SKIP BEFORE instant]", []clause{{words: "RESUME TRIGGER"}, {words: "FROM"}, {words: "SKIP BEFORE"}},
		production[resumeTriggerStmt](), nil},
	"ROTATE SECRET": {"ROTATE SECRET OF TRIGGER name [TO 'whsec_…'] [OVERLAP 24h]", []clause{{words: "ROTATE SECRET OF TRIGGER"}, {words: "TO"}, {words: "OVERLAP"}},
		production[rotateSecretStmt](), nil},
	"SHOW PARKED": parkedForm("SHOW"), "RESEND PARKED": parkedForm("RESEND"), "DROP PARKED": parkedForm("DROP"),
	"SHOW HELD": {"SHOW HELD OF TRIGGER name | CONTACT 'id'", []clause{{words: "SHOW HELD OF", joins: "TRIGGER CONTACT", open: true}}, production[showHeldStmt](), nil},

	"CREATE CHANNEL":    createChannelForm("CREATE CHANNEL"),
	"CREATE OR CHANNEL": createChannelForm("CREATE OR REPLACE CHANNEL"),
	"ALTER CHANNEL":     alterChannelForm,
	"DROP CHANNEL":      {"DROP CHANNEL [IF EXISTS] name", []clause{{words: "DROP CHANNEL"}}, production[dropChannelStmt](), nil},
	"SHOW CHANNELS":     {"SHOW CHANNELS [OF CONTACT 'id']", []clause{{words: "SHOW CHANNELS"}, {words: "OF CONTACT"}}, production[showChannelsStmt](), nil},
	"SHOW REFUSALS":     {"SHOW REFUSALS OF CHANNEL name", []clause{{words: "SHOW REFUSALS OF CHANNEL"}}, production[showRefusalsStmt](), nil},
	"UNSUBSCRIBE":       subscriptionForm("UNSUBSCRIBE", "FROM"),
	"SUBSCRIBE":         subscriptionForm("SUBSCRIBE", "TO"),

	"CREATE SOURCE":    createSourceForm("CREATE SOURCE"),
	"CREATE OR SOURCE": createSourceForm("CREATE OR REPLACE SOURCE"),
	"PAUSE SOURCE":     {"PAUSE SOURCE name", []clause{{words: "PAUSE SOURCE"}}, production[stopSourceStmt](), nil},
	"DROP SOURCE":      {"DROP SOURCE [IF EXISTS] name", []clause{{words: "DROP SOURCE"}}, production[stopSourceStmt](), nil},
	"RESUME SOURCE": {"RESUME SOURCE name [FROM START | FROM NOW]", []clause{{words: "RESUME SOURCE"}, {words: "FROM START"}, {words: "FROM NOW"}},
		production[resumeSourceStmt](), nil},
	"ROTATE KEY":            {"ROTATE KEY OF SOURCE name [OVERLAP 24h]", []clause{{words: "ROTATE KEY OF SOURCE"}, {words: "OVERLAP"}}, production[rotateKeyStmt](), nil},
	"SHOW PARKED OF SOURCE": sourceParkedForm("SHOW"), "DROP PARKED OF SOURCE": sourceParkedForm("DROP"), "RESEND PARKED OF SOURCE": sourceParkedForm("RESEND"),

	"CREATE CAMPAIGN":    createCampaignForm("CREATE CAMPAIGN"),
	"CREATE OR CAMPAIGN": createCampaignForm("CREATE OR REPLACE CAMPAIGN"),
	"ALTER CAMPAIGN":     alterCampaignForm,
	"SEND CAMPAIGN":      sendCampaignForm,
	"PAUSE CAMPAIGN":     controlCampaignForm("PAUSE"),
	"RESUME CAMPAIGN":    controlCampaignForm("RESUME"),
	"CANCEL CAMPAIGN":    controlCampaignForm("CANCEL"),
	"DROP CAMPAIGN":      {"DROP CAMPAIGN [IF EXISTS] name", []clause{{words: "DROP CAMPAIGN"}}, production[dropCampaignStmt](), nil},
	"SHOW CAMPAIGNS":     {"SHOW CAMPAIGNS", []clause{{words: "SHOW CAMPAIGNS"}}, production[showCampaignsStmt](), nil},
	"SHOW CAMPAIGN":      {"SHOW CAMPAIGN name", []clause{{words: "SHOW CAMPAIGN"}}, production[showCampaignStmt](), nil},
	"SHOW EVENT ROLES":   {"SHOW EVENT ROLES", []clause{{words: "SHOW EVENT ROLES"}}, production[showEventRolesStmt](), nil},
	"REPORT":             reportForm,
	"REPORT LIFT":        reportLiftForm,

	"CREATE TOKEN": {"CREATE TOKEN name [ROLES role, … ON base, … | *] [" + principalOptionsShape + "]",
		[]clause{{words: "CREATE TOKEN"}, {words: "ROLES", joins: ","}, {words: "WITH ("}}, production[createPrincipalStmt](), nil},
	"CREATE USER": {"CREATE USER name PASSWORD 'text' [ROLES role, … ON base, … | *] [WITH (option = value, …)]",
		[]clause{{words: "CREATE USER"}, {words: "PASSWORD", need: true}, {words: "ROLES", joins: ","}, {words: "WITH ("}}, production[createPrincipalStmt](), nil},
	"ALTER TOKEN": {"ALTER TOKEN name WITH (option = value, …)", []clause{{words: "ALTER TOKEN"}, {words: "WITH (", need: true}}, production[alterPrincipalStmt](), nil},
	"ALTER USER": {"ALTER USER name [PASSWORD 'text'] [WITH (option = value, …)]",
		[]clause{{words: "ALTER USER"}, {words: "PASSWORD"}, {words: "WITH ("}}, production[alterPrincipalStmt](), nil},
	"DROP TOKEN": {"DROP TOKEN [IF EXISTS] name", []clause{{words: "DROP TOKEN"}}, production[dropPrincipalStmt](), nil},
	"DROP USER":  {"DROP USER [IF EXISTS] name", []clause{{words: "DROP USER"}}, production[dropPrincipalStmt](), nil},
	"GRANT":      {"GRANT role, … ON base, … | * TO name", []clause{{words: "GRANT", joins: ","}, {words: "TO", need: true}}, production[grantStmt](), nil},
	"REVOKE":     {"REVOKE role, … ON base, … | * FROM name", []clause{{words: "REVOKE", joins: ","}, {words: "FROM", need: true}}, production[revokeStmt](), nil},
	"SHOW AUDIT": {"SHOW AUDIT [OF name] [LIMIT n]", []clause{{words: "SHOW AUDIT"}, {words: "OF"}, {words: "LIMIT"}}, production[showAuditStmt](), nil},
}

var selectClauses = []clause{{words: "SELECT", joins: ", AS"}, {words: "FROM", need: true}, {words: "WHERE", joins: "AND OR"},
	{words: "GROUP BY", joins: ","}, {words: "HAVING", joins: "AND OR"}, {words: "QUALIFY", joins: "AND OR", silent: true},
	{words: "ORDER BY", joins: ", DESC ASC"}, {words: "LIMIT"}, {words: "OFFSET", silent: true}, {words: "AS OF"}}

const (
	selectShape = "SELECT [DISTINCT] columns FROM contacts [WHERE condition] [GROUP BY columns] [HAVING condition] [QUALIFY condition] [ORDER BY columns] [LIMIT n] [OFFSET n] [AS OF instant]"
	copyToShape = "COPY (SELECT …) TO 'file' [WITH (option = value, …)]"
)

// The forms that tell the mistakes of one SELECT, by where it stands. A bracket ends all but the first.
var (
	outermostSelect = &form{shape: selectShape, clauses: selectClauses}
	copiedSelect    = &form{shape: copyToShape, clauses: selectClauses}
	nestedSelect    = &form{shape: "(" + strings.TrimSuffix(selectShape, " [AS OF instant]") + ")", clauses: selectClauses[:len(selectClauses)-1]}
)

// firstWords are the words that begin a statement, for messages.
var firstWords = []string{"COUNT", "SELECT", "CREATE", "USE", "ALTER", "DROP", "RENAME", "INSERT", "UPSERT", "UPDATE", "TRACK", "DELETE", "MERGE", "COPY", "OVERLAP", "FUNNEL", "AFFINITY",
	"WATCH", "PAUSE", "RESUME", "RESEND", "ROTATE", "SHOW", "DESCRIBE", "EXPLAIN", "KILL", "GRANT", "REVOKE", "UNSUPPRESS", "TEST", "UNSUBSCRIBE", "SUBSCRIBE", "SEND", "CANCEL", "REPORT"}

// namedKinds are the kinds of things that have names.
var namedKinds = []string{"BASE", "ATTRIBUTE", "EVENT", "SEGMENT", "WATERFALL", "OBJECT", "LOOKUP", "LIST"}

// secondWords are the words that follow a first word that needs one.
var secondWords = map[string][]string{
	"CREATE": append(slices.Clone(namedKinds), "TRIGGER", "CAMPAIGN", "CHANNEL", "SOURCE", "TOKEN", "USER"), "DROP": append(slices.Clone(namedKinds), "TRIGGER", "CAMPAIGN", "CHANNEL", "SOURCE", "PARKED", "VERSIONS", "TOKEN", "USER"),
	"SEND": {"CAMPAIGN"}, "CANCEL": {"CAMPAIGN"}, "REPORT": {"CAMPAIGN", "CAMPAIGNS", "TRIGGER", "LIFT"},
	"PAUSE": {"TRIGGER", "SOURCE", "CAMPAIGN"}, "RESUME": {"TRIGGER", "SOURCE", "CAMPAIGN"}, "RESEND": {"PARKED"}, "ROTATE": {"SECRET", "KEY"},
	"RENAME": namedKinds, "ALTER": {"BASE", "ATTRIBUTE", "EVENT", "OBJECT", "SEGMENT", "WATERFALL", "LIST", "TRIGGER", "CAMPAIGN", "CHANNEL", "TOKEN", "USER"}, "TEST": {"TRIGGER"},
	"UPSERT": {"CONTACT", "OBJECT", "LOOKUP"}, "DELETE": {"CONTACT", "OBJECT", "LOOKUP", "FROM"}, "WATCH": {"SEGMENT"}, "MERGE": {"CONTACT"},
	"SHOW": {"BASES", "ATTRIBUTES", "EVENTS", "SEGMENTS", "WATERFALLS", "OBJECTS", "LOOKUPS", "LISTS", "TRIGGERS", "SOURCES", "PARKED", "HELD", "STORAGE", "USAGE", "QUERIES", "CONTACT", "HISTORY",
		"TOKENS", "USERS", "GRANTS", "AUDIT", "NODES", "GROUPS", "DEFINITIONS", "VERSIONS", "CAMPAIGNS", "CHANNELS", "REFUSALS"},
}
