package complete

import "strings"

// slot is what stands behind the words of a clause.
type slot uint8

const (
	noSlot slot = iota
	slotCondition
	slotItems
	slotGroup
	slotHaving
	slotOrder
	slotInstant
	slotNumber
	slotTable
	slotContacts
	slotEvent
	slotAttribute
	slotSegment
	slotBase
	slotProperty
	slotNew
	slotID
	slotIDs
	slotFile
	slotType // a new name, then its type
	slotCast // a type
	slotFields
	slotAssign
	slotOptions
	slotFileOptions
	slotExportOptions
	slotDuration
	slotDescribe
	slotObject
	slotLookup
	slotList
	slotWaterfall
	slotSegments
	slotParts
	slotTrigger
	slotTriggerOptions
	slotWatchOptions
)

// clause is a part of a statement: its words and what follows them.
type clause struct {
	words string
	slot  slot
	need  bool // nothing after it can come before it
}

// shapes are the statements; the words of the first clause tell them apart, the longest fit wins.
var shapes = [][]clause{
	{{"COUNT", slotCondition, false}, {"AS OF", slotInstant, false}},
	selectShape,
	{{"SHOW ATTRIBUTES", noSlot, false}}, {{"SHOW EVENTS", noSlot, false}}, {{"SHOW BASES", noSlot, false}},
	{{"SHOW SEGMENTS", noSlot, false}, {"OF CONTACT", slotID, true}, {"REFRESH EVERY", slotDuration, false}},
	{{"SHOW CONTACT", slotID, false}, {"LIMIT", slotNumber, false}},
	{{"SHOW HISTORY OF SEGMENT", slotSegment, false}, {"LIMIT", slotNumber, false}},
	{{"SHOW QUERIES", noSlot, false}}, {{"SHOW STORAGE", noSlot, false}},
	{{"DESCRIBE", slotDescribe, false}}, {{"DESCRIBE ATTRIBUTE", slotAttribute, false}}, {{"DESCRIBE EVENT", slotEvent, false}},
	{{"DESCRIBE SEGMENT", slotSegment, false}}, {{"DESCRIBE BASE", slotBase, false}},
	{{"CREATE SEGMENT", slotNew, false}, {"AS", slotCondition, true}},
	{{"CREATE STATIC SEGMENT", slotNew, false}, {"AS", slotCondition, false}, {"FROM", slotFile, false}, {"WITH", slotFileOptions, false}, {"ON ERROR SKIP", noSlot, false}, {"REJECTS TO", slotFile, false}},
	{{"CREATE OR REPLACE SEGMENT", slotNew, false}, {"AS", slotCondition, true}},
	{{"CREATE OR REPLACE STATIC SEGMENT", slotNew, false}, {"AS", slotCondition, false}, {"FROM", slotFile, false}, {"WITH", slotFileOptions, false}, {"ON ERROR SKIP", noSlot, false}, {"REJECTS TO", slotFile, false}},
	{{"CREATE LIVE SEGMENT", slotNew, false}, {"AS", slotCondition, true}, {"REFRESH EVERY", slotDuration, false}},
	{{"CREATE OR REPLACE LIVE SEGMENT", slotNew, false}, {"AS", slotCondition, true}, {"REFRESH EVERY", slotDuration, false}},
	{{"CREATE WATERFALL", slotNew, false}, {"AS", slotParts, true}}, {{"CREATE OR REPLACE WATERFALL", slotNew, false}, {"AS", slotParts, true}},
	{{"CREATE OBJECT", slotFields, false}}, {{"CREATE LOOKUP", slotFields, false}, {"KEY", slotNew, true}},
	{{"CREATE LIST", slotNew, false}, {"FROM", slotFile, false}, {"WITH", slotFileOptions, false}, {"ON ERROR SKIP", noSlot, false}, {"REJECTS TO", slotFile, false}},
	{{"CREATE OR REPLACE LIST", slotNew, false}, {"FROM", slotFile, false}, {"WITH", slotFileOptions, false}, {"ON ERROR SKIP", noSlot, false}, {"REJECTS TO", slotFile, false}},
	{{"OVERLAP", slotSegments, false}, {"AS OF", slotInstant, false}},
	{{"WATCH SEGMENT", slotSegments, false}, {"FROM START", noSlot, false}, {"FROM", slotID, false}, {"WITH", slotWatchOptions, false}},
	{{"EXPLAIN CONTACT", slotID, false}, {"IN SEGMENT", slotSegment, false}, {"WHERE", slotCondition, false}, {"AS OF", slotInstant, false}},
	{{"CREATE ATTRIBUTE", slotType, false}, {"PERSONAL", noSlot, false}},
	{{"CREATE EVENT", slotFields, false}, {"ID", slotNew, false}, {"KEEP", slotDuration, false}},
	{{"CREATE BASE", slotNew, false}, {"WITH", slotOptions, false}},
	{{"ALTER BASE", slotBase, false}, {"WITH", slotOptions, true}},
	{{"MERGE CONTACT", slotID, false}, {"INTO", slotID, true}},
	{{"UPSERT CONTACT", slotID, false}, {"SET", slotAssign, false}},
	{{"UPDATE", slotContacts, false}, {"SET", slotAssign, true}, {"WHERE", slotCondition, true}},
	{{"UPSERT OBJECT", slotObject, false}, {"FOR", slotID, true}}, {{"UPSERT LOOKUP", slotLookup, false}},
	{{"DELETE OBJECT", slotObject, false}, {"FOR", slotID, true}}, {{"DELETE LOOKUP", slotLookup, false}},
	{{"TRACK", slotEvent, false}, {"FOR", slotID, true}, {"AT", slotInstant, false}, {"ID", slotID, false}},
	{{"DELETE CONTACT", slotID, false}, {"NOW", noSlot, false}},
	{{"DELETE FROM", slotEvent, false}, {"WHERE", slotCondition, true}},
	{{"COPY", slotTable, false}, {"FROM", slotFile, true}, {"WITH", slotFileOptions, false}, {"ON ERROR SKIP", noSlot, false}, {"REJECTS TO", slotFile, false}, {"AGAIN", noSlot, false}},
	{{"ALTER SEGMENT", slotSegment, false}, {"ADD", slotIDs, false}, {"REMOVE", slotIDs, false}},
	{{"ALTER ATTRIBUTE", slotAttribute, false}, {"TYPE", slotCast, true}, {"ON ERROR NULL", noSlot, false}},
	{{"ALTER EVENT", slotEvent, false}, {"ADD", slotFields, false}, {"DROP", slotProperty, false}},
	{{"ALTER LIST", slotList, false}, {"ADD", slotIDs, false}, {"REMOVE", slotIDs, false}},
	{{"ALTER OBJECT", slotObject, false}, {"ADD", slotFields, false}, {"DROP", slotProperty, false}},
	{{"SHOW OBJECTS", noSlot, false}}, {{"SHOW LOOKUPS", noSlot, false}}, {{"SHOW LISTS", noSlot, false}}, {{"SHOW WATERFALLS", noSlot, false}},
	{{"DESCRIBE OBJECT", slotObject, false}}, {{"DESCRIBE LOOKUP", slotLookup, false}}, {{"DESCRIBE LIST", slotList, false}},
	{{"DESCRIBE WATERFALL", slotWaterfall, false}},
	{{"DROP OBJECT", slotObject, false}}, {{"DROP LOOKUP", slotLookup, false}}, {{"DROP LIST", slotList, false}}, {{"DROP WATERFALL", slotWaterfall, false}},
	{{"RENAME OBJECT", slotObject, false}, {"TO", slotNew, true}}, {{"RENAME LOOKUP", slotLookup, false}, {"TO", slotNew, true}},
	{{"RENAME LIST", slotList, false}, {"TO", slotNew, true}}, {{"RENAME WATERFALL", slotWaterfall, false}, {"TO", slotNew, true}},
	{{"DROP SEGMENT", slotSegment, false}}, {{"DROP ATTRIBUTE", slotAttribute, false}}, {{"DROP EVENT", slotEvent, false}}, {{"DROP BASE", slotBase, false}},
	{{"RENAME SEGMENT", slotSegment, false}, {"TO", slotNew, true}}, {{"RENAME ATTRIBUTE", slotAttribute, false}, {"TO", slotNew, true}},
	{{"RENAME EVENT", slotEvent, false}, {"TO", slotNew, true}}, {{"RENAME BASE", slotBase, false}, {"TO", slotNew, true}},
	append([]clause{{"CREATE TRIGGER", slotNew, false}}, triggerShape...), append([]clause{{"CREATE OR REPLACE TRIGGER", slotTrigger, false}}, triggerShape...),
	{{"SHOW TRIGGERS", noSlot, false}}, {{"PAUSE TRIGGER", slotTrigger, false}}, {{"DROP TRIGGER", slotTrigger, false}},
	{{"RESUME TRIGGER", slotTrigger, false}, {"FROM START", noSlot, false}},
	{{"SHOW PARKED OF TRIGGER", slotTrigger, false}}, {{"RESEND PARKED OF TRIGGER", slotTrigger, false}}, {{"DROP PARKED OF TRIGGER", slotTrigger, false}},
	{{"CREATE TOKEN", slotNew, false}, {"ROLES", slotNew, false}}, {{"CREATE USER", slotNew, false}, {"PASSWORD", slotID, true}, {"ROLES", slotNew, false}},
	{{"ALTER TOKEN", slotNew, false}}, {{"ALTER USER", slotNew, false}, {"PASSWORD", slotID, false}}, {{"DROP TOKEN", slotNew, false}}, {{"DROP USER", slotNew, false}},
	{{"GRANT", slotNew, false}, {"ON", slotBase, true}, {"TO", slotNew, true}}, {{"REVOKE", slotNew, false}, {"ON", slotBase, true}, {"FROM", slotNew, true}},
	{{"SHOW TOKENS", noSlot, false}}, {{"SHOW USERS", noSlot, false}}, {{"SHOW GRANTS", noSlot, false}}, {{"SHOW NODES", noSlot, false}}, {{"SHOW GROUPS", noSlot, false}},
	{{"SHOW AUDIT", noSlot, false}, {"OF", slotNew, false}, {"LIMIT", slotNumber, false}},
	{{"USE", slotBase, false}},
	{{"KILL", slotNumber, false}},
}

var selectShape = []clause{
	{"SELECT", slotItems, false}, {"FROM", slotTable, true}, {"WHERE", slotCondition, false}, {"GROUP BY", slotGroup, false}, {"HAVING", slotHaving, false},
	{"ORDER BY", slotOrder, false}, {"LIMIT", slotNumber, false}, {"AS OF", slotInstant, false},
}

// triggerShape is what follows the name of a new trigger.
var triggerShape = []clause{
	{"ON SEGMENT", slotSegment, true}, {"ENTERED", noSlot, false}, {"LEFT", noSlot, false}, {"POST", slotID, true}, {"WITH", slotTriggerOptions, false},
}

// copyShape is what follows COPY (SELECT …).
var copyShape = []clause{{"COPY", noSlot, false}, {"TO", slotFile, true}, {"WITH", slotExportOptions, false}}

// starts are offered where a statement begins.
var starts = strings.Split("COUNT,SELECT,DESCRIBE,SHOW,EXPLAIN,EXPLAIN ANALYZE,EXPLAIN ENGLISH,EXPLAIN CONTACT,CREATE SEGMENT,CREATE STATIC SEGMENT,CREATE WATERFALL,CREATE OBJECT,CREATE LOOKUP,CREATE LIST,CREATE ATTRIBUTE,CREATE EVENT,CREATE BASE,UPSERT CONTACT,UPDATE contacts,"+
	"TRACK,DELETE CONTACT,DELETE FROM,MERGE CONTACT,COPY,OVERLAP,WATCH SEGMENT,UPSERT OBJECT,UPSERT LOOKUP,DELETE OBJECT,ALTER,DROP,RENAME,USE,KILL,CREATE TRIGGER,PAUSE TRIGGER,RESUME TRIGGER,RESEND PARKED OF TRIGGER", ",")

// shapeOf returns the shape that words in capitals begin, and how many words of them are its first clause's.
func shapeOf(words []string) (shape []clause, n int) {
	for _, s := range shapes {
		first := strings.Fields(s[0].words)
		if len(first) > n && len(first) <= len(words) && equal(first, words[:len(first)]) {
			shape, n = s, len(first)
		}
	}
	return shape, n
}

// following returns the words with which shapes go on after words that begin them.
func following(words []string) (out []string) {
	for _, s := range shapes {
		first := strings.Fields(s[0].words)
		if len(first) > len(words) && equal(first[:len(words)], words) {
			out = append(out, strings.Join(first[len(words):], " "))
		}
	}
	return out
}

func equal(a, b []string) bool {
	for i := range a {
		if a[i] != b[i] {
			return false
		}
	}
	return true
}
