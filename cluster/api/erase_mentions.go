package api

import (
	"context"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/api/internal/describe"
	"github.com/musterdb/muster/cluster/api/internal/dump"
	"github.com/musterdb/muster/cluster/auth"
	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/internal/mention"
	"github.com/musterdb/muster/cluster/marketing/campaign"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/lex"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

// SUPPRESS names the values that identify a person. An erasure changes no list, look-up or definition, since that would decide who else is
// in a segment. So it is refused, before it does anything, while one of them has such a value. Afterwards the values could not be found.

// StillMentioned is the reason of that error.
const StillMentioned diag.Reason = "STILL_MENTIONED"

// mostNamedPlaces bounds the lists, look-ups and definitions in a message, and mostPrintedChanges its statements.
const (
	mostNamedPlaces    = 20
	mostPrintedChanges = 100
)

// refuseMentioned fails if the catalog has one of the values that an erasure of some contacts would suppress.
func (x *execution) refuseMentioned(ctx context.Context, sch *schema.Schema, ids []string, attrs []schema.Attribute) error {
	if len(attrs) == 0 || len(ids) == 0 {
		return nil
	}
	had, _, err := x.valuesToSuppress(ctx, sch, ids, attrs)
	if err == nil {
		err = x.node.SyncCatalog(ctx)
	}
	if err != nil {
		return err
	}
	definitions, exists := x.node.Catalog().Definitions(sch.Base)
	if !exists {
		return catalog.NoBase(sch.Name, nil)
	}
	// An id such as 7 is also the key of a product. So it counts only where ids are compared, unless it is an address.
	var values []string
	for i, a := range attrs {
		for _, text := range had[i] {
			if a.ID != schema.AttrIDOf || strings.Contains(text, "@") {
				values = append(values, text)
			}
		}
	}
	f := &mentionFinder{Definitions: definitions, values: mention.Of(values), withIDs: mention.Of(slices.Concat(had...))}
	f.inTables()
	f.inSegments()
	f.inSenders()
	if len(f.places) == 0 {
		return nil
	}
	may := x.policy(definitions.Schema)
	return f.refusal(may.Mask == nil && may.Roles.Has(auth.Read|auth.Define))
}

// refuseMentionedInPages is refuseMentioned for all pages of an erasure, before the first is erased. A single page checks itself.
func (c *keyedChange) refuseMentionedInPages(ctx context.Context, found *foundRows, together int) error {
	sch := c.target.Schema
	attrs, err := write.Suppress(&ast.DeleteContact{Suppress: c.erasure.Suppress}, sch, bind.Options{})
	if err != nil || found.rows.IsOnePage(together) {
		return err
	}
	return found.eachPage(together, func(rows []keyedRow, _ []rowKey) error { return c.refuseMentioned(ctx, sch, firstKeys(rows), attrs) })
}

// mentionFinder collects where a base's definitions have some values, and the statements that take them out.
type mentionFinder struct {
	catalog.Definitions
	values, withIDs mention.Values

	places  []string
	changes []string
}

func (f *mentionFinder) add(kind, name string, changes ...string) {
	f.places = append(f.places, "the "+kind+" "+phrase.Name(name))
	f.changes = append(f.changes, changes...)
}

func (f *mentionFinder) refusal(showsValues bool) error {
	places := f.places[:min(len(f.places), mostNamedPlaces):min(len(f.places), mostNamedPlaces)]
	if more := len(f.places) - len(places); more > 0 {
		places = append(places, fmt.Sprintf("%d more", more))
	}
	refusal := diag.New(diag.Conflict, diag.Span{}, "nobody was erased, because a value to suppress would stay on disk in %s", strings.Join(places, ", ")).
		Because(StillMentioned)
	if !showsValues {
		return refusal.WithHint("take the value out there, and erase again; a caller with the roles read, define and personal is told the statements")
	}
	changes := f.changes[:min(len(f.changes), mostPrintedChanges)]
	return refusal.WithHint("run this, and erase again: %s;", strings.Join(changes, "; "))
}

// comparesIDs matches a definition that may compare the id of a contact with a text.
var comparesIDs = regexp.MustCompile(`\b(id|contact)("? (=|<>|IN|NOT IN) )|= ("?id|"?contact)\b`)

// without returns a statement without the values, and whether it had any.
func (f *mentionFinder) without(statement string) (string, bool) {
	if comparesIDs.MatchString(statement) {
		return f.withIDs.WithoutInLiterals(statement)
	}
	return f.values.WithoutInLiterals(statement)
}

func (f *mentionFinder) inTables() {
	for i := range f.Schema.Tables {
		t := &f.Schema.Tables[i]
		if !t.Nameable() {
			continue
		}
		values := f.values
		if f.isListOfIDs(t) {
			values = f.withIDs
		}
		var changes []string
		f.Tables.Table(t.ID).EachRow(func(row []schema.Value) bool {
			changes = append(changes, changesOfRow(t, row, values)...)
			return true
		})
		slices.Sort(changes)
		if len(changes) > 0 && t.List() {
			f.add("list", t.Name, changes...)
		} else if len(changes) > 0 {
			f.add("look-up", t.Name, changes...)
		}
	}
}

func (f *mentionFinder) isListOfIDs(t *schema.Table) bool {
	for seg := range f.Schema.Definitions() {
		if t.List() && slices.Contains(seg.Tables, t.ID) && strings.Contains(dump.Condition(seg), "id IN LIST "+phrase.WholeName(t.Name)) {
			return true
		}
	}
	return false
}

// changesOfRow returns the statements that take some values out of a row of a list or a look-up. The row begins with its key.
func changesOfRow(t *schema.Table, row []schema.Value, values mention.Values) (changes []string) {
	has := func(text string) bool {
		_, found := values.Without(text)
		return found
	}
	switch key := row[0].S; {
	case has(key) && t.List():
		return []string{"ALTER LIST " + phrase.WholeName(t.Name) + " REMOVE " + literal(key)}
	case has(key):
		return []string{"DELETE LOOKUP " + phrase.WholeName(t.Name) + " " + literal(key)}
	}
	for i, cell := range row[1:] {
		if !has(cell.S) && !slices.ContainsFunc(cell.Set, has) {
			continue
		}
		var others []string
		for _, element := range cell.Set {
			if !has(element) {
				others = append(others, literal(element))
			}
		}
		value := "NULL"
		if others != nil {
			value = "(" + strings.Join(others, ", ") + ")"
		}
		changes = append(changes, fmt.Sprintf("UPSERT LOOKUP %s %s (%s = %s)", phrase.WholeName(t.Name), literal(row[0].S), phrase.WholeName(t.Columns[i].Name), value))
	}
	return changes
}

func literal(text string) string { return lex.Quote(text, '\'') }

func (f *mentionFinder) inSegments() {
	for i := range f.Schema.Views {
		v := &f.Schema.Views[i]
		if change, has := f.without(dump.View("CREATE OR REPLACE VIEW ", v)); has {
			f.add("view", v.Name, change)
		}
	}
	for seg := range f.Schema.Definitions() {
		change, has := f.without(dump.Replacement(seg))
		_, isInOrigin := f.without(seg.Text) // which the replacement of a static segment leaves out
		switch {
		case seg.Building || !has && !isInOrigin:
		case seg.IsChannel():
			f.add("channel", seg.Name, change)
		case seg.Value:
			f.add("named value", seg.Name, change)
		case seg.Waterfall():
			f.add("waterfall", seg.Name, change)
		default:
			f.add("segment", seg.Name, change)
		}
	}
}

func (f *mentionFinder) inSenders() {
	for _, t := range f.Triggers {
		if t.Campaign != nil {
			continue
		}
		// The replacement copies the receiver of the trigger that it replaces. Other secrets are parameters.
		secret := func(option, _ string) string {
			if option == "url" && len(t.Headers) == 0 {
				return literal(receiverOfTrigger + t.Name)
			}
			return "$" + option
		}
		if change, has := f.without(describe.TriggerText(t, f.Schema, secret)); has {
			f.add("trigger", t.Name, change)
		}
	}
	for _, c := range f.Campaigns {
		if _, has := f.without(campaign.Statement(c.Name, &c.CampaignDefinition)); has {
			f.add("campaign", c.Name, f.changesOfCampaign(c)...)
		}
	}
	for _, s := range f.Sources {
		if _, has := f.without(s.Mapping + " " + s.Where); has {
			f.add("source", s.Name, "/* CREATE OR REPLACE SOURCE "+phrase.WholeName(s.Name)+" as SHOW DEFINITIONS has it, without the value */")
		}
	}
}

// changesOfCampaign drops a campaign that was sent, since its audience cannot be changed. Its events stay.
func (f *mentionFinder) changesOfCampaign(c *catalog.Campaign) []string {
	name := "CAMPAIGN " + phrase.WholeName(c.Name)
	if c.Ended() {
		return []string{"DROP " + name}
	}
	if c.State != catalog.CampaignDraft {
		return []string{"CANCEL " + name, "DROP " + name}
	}
	var changes []string
	if audience, has := f.without(c.Audience); has {
		changes = append(changes, "ALTER "+name+" FOR "+audience)
	}
	for _, option := range slices.Sorted(maps.Keys(c.Options)) {
		if value, has := f.without(c.Options[option]); has {
			changes = append(changes, "ALTER "+name+" SET ("+option+" = "+value+")")
		}
	}
	return changes
}
