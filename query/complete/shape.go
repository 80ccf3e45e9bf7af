package complete

import (
	"math"
	"slices"
	"strings"
	"sync"

	"github.com/musterdb/muster/query/parse"
)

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
	slotUpdatedTable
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
	slotDefinitionOptions
	slotSegmentOptions
	slotDescriptionOptions
	slotAttributeOptions
	slotLookupOptions
	slotEventOptions
	slotDuration
	slotDescribe
	slotObject
	slotLookup
	slotList
	slotWaterfall
	slotView
	slotSegments
	slotParts
	slotTrigger
	slotChannel
	slotTriggerOptions
	slotChannelOptions
	slotWatchOptions
	slotSteps
	slotBasket
	slotDryRun
	slotStepOptions
	slotTestOptions
	slotEffects
	slotCampaignOptions
	slotSendOptions
	slotReportOptions
)

// clause is a part of a statement: its words and what follows them.
type clause struct {
	words string
	slot  slot
	need  bool // nothing after it can come before it
}

// shapes returns the statements, as the parser's grammar has them. The words of the first clause tell them apart, the
// longest fit wins.
var shapes = sync.OnceValue(func() (all [][]clause) {
	for _, parts := range outlines(parse.EBNF()) {
		all = append(all, shapeFrom(parts))
	}
	slices.SortStableFunc(all, func(a, b []clause) int { return rank(a[0].words) - rank(b[0].words) })
	return all
})

// shapeFrom gives the parts of a statement their slots. A later part whose hook has no slot is not offered.
func shapeFrom(parts []part) []clause {
	head := parts[0]
	shape := []clause{{words: head.words, slot: slotOf(head)}}
	if rest, ok := narrowed[strings.Replace(head.words, "OR REPLACE ", "", 1)]; ok {
		return append(shape, rest...)
	}
	for _, p := range parts[1:] {
		// The grammar has these after every DROP and DELETE FROM, but most refuse them.
		if (p.words == "NOW" || p.words == "SUPPRESS") && head.words != "DROP BASE" || p.words == "WITH" && head.words == "DELETE FROM" {
			continue
		}
		// TO belongs to the RENAME of a column, which is only one of several alternatives.
		if p.words == "TO" && strings.HasPrefix(head.words, "ALTER ") {
			continue
		}
		if p.words == "KEEP" && head.words == "ALTER OBJECT" {
			continue
		}
		if s := slotOf(p); s != noSlot || len(p.hooks) == 0 {
			shape = append(shape, clause{p.words, s, p.need})
		}
	}
	return shape
}

// slotOf returns what is completed behind the words of a part.
func slotOf(p part) slot {
	if s, ok := slotAfter[p.words]; ok || len(p.hooks) == 0 {
		return s
	}
	creates := strings.HasPrefix(p.words, "CREATE ")
	kind, named := kindSlots[p.words[strings.LastIndexByte(p.words, ' ')+1:]]
	switch {
	case creates && slices.Contains(p.hooks, "fieldsHook"):
		return slotFields
	case creates && slices.Contains(p.hooks, "typeHook"):
		return slotType
	case creates:
		return slotNew
	case named && (strings.HasSuffix(p.hooks[0], "Name") || p.hooks[0] == "describedHook"):
		return kind
	}
	return hookSlots[p.hooks[0]]
}

// hookSlots are the slots by the hook of the grammar that reads them.
var hookSlots = map[string]slot{
	"condHook": slotCondition, "needHook": slotCondition, "storedHook": slotCondition, "sumHook": slotInstant,
	"itemsHook": slotItems, "groupHook": slotGroup, "orderHook": slotOrder, "limitHook": slotNumber, "numberHook": slotNumber,
	"tableName": slotTable, "fromHook": slotTable, "offsetHook": slotNumber, "updateTable": slotUpdatedTable, "writtenTableHook": slotTable, "insertedTableHook": slotTable, "insertedRowsHook": slotNew, "insertedQueryHook": slotNew, "onConflictHook": slotNew, "eventName": slotEvent, "baseName": slotBase, "segmentName": slotSegment,
	"anyName": slotNew, "rowName": slotNew, "propertyName": slotNew, "principalName": slotNew, "scopeHook": slotNew, "describedHook": slotDescribe,
	"keyHook": slotID, "urlHook": slotID, "topicHook": slotID, "sourceName": slotNew, "channelName": slotChannel, "addressHook": slotAttribute, "reasonHook": slotID, "suppressedHook": slotAttribute, "settingsHook": slotNew, "secretHook": slotID, "passwordHook": slotID, "positionHook": slotID, "idsHook": slotIDs, "listValuesHook": slotIDs,
	"fileHook": slotFile, "fieldsHook": slotFields, "assignsHook": slotAssign, "durationHook": slotDuration,
	"segmentsHook": slotSegments, "watchedHook": slotSegments, "partsHook": slotParts, "stepsHook": slotSteps, "basketHook": slotBasket,
	"viewOptionsHook": slotNew, "viewQueryHook": slotNew,
	"AffinityStmt": slotBasket,
	"optionsHook":  slotOptions, "fileOptionsHook": slotFileOptions, "sourceOptionsHook": slotFileOptions,
	"triggerOptionsHook": slotTriggerOptions, "watchOptionsHook": slotWatchOptions, "definitionOptionsHook": slotDefinitionOptions,
	"segmentOptionsHook": slotSegmentOptions, "descriptionOptionsHook": slotDescriptionOptions,
	"lookupOptionsHook":    slotLookupOptions,
	"attributeOptionsHook": slotAttributeOptions, "eventOptionsHook": slotEventOptions, "valueOptionsHook": slotDefinitionOptions,
	"campaignName": slotNew, "campaignOptionsHook": slotCampaignOptions, "campaignUnsetHook": slotCampaignOptions, "campaignVersionHook": slotNew,
	"sendOptionsHook": slotSendOptions, "reportOptionsHook": slotReportOptions, "liftOptionsHook": slotNew,
	"changedOptionsHook": slotTriggerOptions, "unsetOptionsHook": slotTriggerOptions, "dryRunHook": slotDryRun, "effectsHook": slotEffects,
	"stepOptionsHook": slotStepOptions, "testOptionsHook": slotTestOptions,
	"channelOptionsHook": slotChannelOptions, "channelChangesHook": slotChannelOptions, "channelUnsetHook": slotChannelOptions,
}

// kindSlots are the slots of a name by the word before it.
var kindSlots = map[string]slot{
	"BASE": slotBase, "ATTRIBUTE": slotAttribute, "EVENT": slotEvent, "SEGMENT": slotSegment, "OBJECT": slotObject,
	"LOOKUP": slotLookup, "LIST": slotList, "WATERFALL": slotWaterfall, "VIEW": slotView, "TRIGGER": slotTrigger,
}

// slotAfter are the words that say more about their slot than its hook does.
var slotAfter = map[string]slot{
	"HAVING": slotHaving, "QUALIFY": slotHaving, "DROP": slotProperty, "CREATE OR REPLACE TRIGGER": slotTrigger,
}

// narrowed are the later clauses of the statements for which the grammar does not tell them: its production takes more
// than the statement may say, or a hook reads their words.
var narrowed = map[string][]clause{
	"CREATE SEGMENT":      {{"AS", slotCondition, true}, {"WITH", slotSegmentOptions, false}},
	"CREATE LIVE SEGMENT": {{"AS", slotCondition, true}, {"REFRESH EVERY", slotDuration, false}, {"WITH", slotSegmentOptions, false}},
	"CREATE STATIC SEGMENT": {{"AS", slotCondition, false}, {"FROM", slotFile, false}, {"REFRESH EVERY", slotDuration, false}, {"WITH", slotFileOptions, false},
		{"ON ERROR SKIP", noSlot, false}, {"REJECTS TO", slotFile, false}},
	"CREATE VIEW": {{"AS SELECT", slotItems, true}, {"FROM", slotTable, true}, {"WHERE", slotCondition, false}, {"GROUP BY", slotGroup, false}},
	"CREATE LIST": {{"FROM", slotFile, false}, {"WITH", slotFileOptions, false}, {"ON ERROR SKIP", noSlot, false}, {"REJECTS TO", slotFile, false}},
	"CREATE LOOKUP": {{"KEY", slotNew, true}, {"AS AFFINITY", slotBasket, true}, {"AMONG", slotCondition, false}, {"LIMIT", slotNumber, false},
		{"AS OF", slotInstant, false}},
	"ALTER SEGMENT":    {{"ADD", slotIDs, false}, {"REMOVE", slotIDs, false}, {"WITH", slotDescriptionOptions, false}},
	"SHOW SEGMENTS":    {{"OF CONTACT", slotID, true}, {"REFRESH EVERY", slotDuration, false}},
	"ALTER ATTRIBUTE":  {{"WITH", slotAttributeOptions, false}, {"TYPE", slotCast, true}, {"ON ERROR NULL", noSlot, false}},
	"EXPLAIN CONTACT":  {{"IN SEGMENT", slotSegment, false}, {"WHERE", slotCondition, false}, {"AS OF", slotInstant, false}},
	"CREATE SOURCE":    {{"TRACKING", noSlot, false}, {"WEBHOOK", noSlot, false}, {"FROM", slotID, false}, {"INTO", slotTable, false}, {"WHERE", slotCondition, false}},
	"CREATE ATTRIBUTE": {{"PERSONAL", noSlot, false}, {"AS", slotCondition, false}, {"WITH", slotDefinitionOptions, false}},
	"TRACK":            {{"FOR", slotID, true}, {"WHERE", slotCondition, false}, {"AT", slotInstant, false}, {"ID", slotID, false}, {"AGAIN", noSlot, false}},
	"CREATE TRIGGER": {{"ON SEGMENT", slotSegment, false}, {"ENTERED", noSlot, false}, {"LEFT", noSlot, false},
		{"ON EVENT", slotEvent, false}, {"AS", slotNew, false}, {"AFTER", slotInstant, false}, {"WHERE", slotCondition, false},
		{"POST", slotID, false}, {"PRODUCE", slotID, false}, {"WITH", slotTriggerOptions, false}, {"THEN AFTER", slotNew, false}},
	"DELETE CONTACT": {{"NOW", noSlot, true}, {"SUPPRESS", slotAttribute, false}},
	"GRANT":          {{"ON", slotBase, true}, {"TO", slotNew, true}},
	"REVOKE":         {{"ON", slotBase, true}, {"FROM", slotNew, true}},
}

// offeredFirst is the order in which the words after a first word are offered. Others follow in the order of the grammar.
var offeredFirst = map[string]string{
	"SHOW": "ATTRIBUTES,EVENTS,BASES,SEGMENTS,CONTACT,HISTORY OF SEGMENT,QUERIES,STORAGE,USAGE,OBJECTS,LOOKUPS,LISTS,WATERFALLS,TRIGGERS,PARKED OF TRIGGER,HELD OF TRIGGER",
	"CREATE": "SEGMENT,STATIC SEGMENT,OR REPLACE SEGMENT,OR REPLACE STATIC SEGMENT,LIVE SEGMENT,OR REPLACE LIVE SEGMENT," +
		"WATERFALL,OR REPLACE WATERFALL,OBJECT,LOOKUP,LIST,OR REPLACE LIST,ATTRIBUTE,EVENT",
	"DESCRIBE": "ATTRIBUTE,EVENT,SEGMENT",
	"ALTER":    "BASE,SEGMENT,ATTRIBUTE,EVENT,LIST",
	"DELETE":   "OBJECT,LOOKUP",
	"DROP":     "OBJECT,LOOKUP,LIST,WATERFALL,SEGMENT,ATTRIBUTE,EVENT",
	"RENAME":   "OBJECT,LOOKUP,LIST,WATERFALL,SEGMENT,ATTRIBUTE,EVENT",
}

// rank orders the statements that have the same first word.
func rank(words string) int {
	first, rest, _ := strings.Cut(words, " ")
	if at := slices.Index(strings.Split(offeredFirst[first], ","), rest); at >= 0 {
		return at
	}
	return math.MaxInt
}

// copyShape is what follows COPY (SELECT …).
var copyShape = []clause{{"COPY", noSlot, false}, {"TO", slotFile, true}, {"WITH", slotExportOptions, false}}

// starts are offered where a statement begins.
var starts = strings.Split("COUNT,SELECT,DESCRIBE,SHOW,EXPLAIN,EXPLAIN ANALYZE,EXPLAIN ENGLISH,EXPLAIN CONTACT,CREATE SEGMENT,CREATE STATIC SEGMENT,CREATE WATERFALL,CREATE OBJECT,CREATE LOOKUP,CREATE LIST,CREATE ATTRIBUTE,CREATE EVENT,CREATE BASE,INSERT INTO,UPSERT CONTACT,UPDATE contacts,"+
	"TRACK,DELETE CONTACT,DELETE FROM,MERGE CONTACT,COPY,OVERLAP,FUNNEL (,AFFINITY,WATCH SEGMENT,WATCH SEGMENTS,WATCH CHANGES OF,UPSERT OBJECT,UPSERT LOOKUP,DELETE OBJECT,ALTER,DROP,RENAME,USE,KILL,CREATE TRIGGER,PAUSE TRIGGER,RESUME TRIGGER,RESEND PARKED OF TRIGGER,ROTATE SECRET OF TRIGGER,TEST TRIGGER,"+
	"CREATE CAMPAIGN,SEND CAMPAIGN,PAUSE CAMPAIGN,RESUME CAMPAIGN,CANCEL CAMPAIGN,REPORT,"+
	"CREATE SOURCE,PAUSE SOURCE,RESUME SOURCE,ROTATE KEY OF SOURCE,CREATE CHANNEL,UNSUBSCRIBE,SUBSCRIBE", ",")

// shapeOf returns the shape that words in capitals begin, and how many words of them are its first clause's.
func shapeOf(words []string) (shape []clause, n int) {
	for _, s := range shapes() {
		first := strings.Fields(s[0].words)
		if len(first) > n && len(first) <= len(words) && slices.Equal(first, words[:len(first)]) {
			shape, n = s, len(first)
		}
	}
	return shape, n
}

// following returns the words with which shapes go on after words that begin them.
func following(words []string) (out []string) {
	for _, s := range shapes() {
		first := strings.Fields(s[0].words)
		if len(first) > len(words) && slices.Equal(first[:len(words)], words) {
			out = append(out, strings.Join(first[len(words):], " "))
		}
	}
	return out
}
