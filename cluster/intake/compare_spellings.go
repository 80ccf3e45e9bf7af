package intake

import (
	"context"
	"slices"

	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/cluster/intake/diff"
	"github.com/musterdb/muster/cluster/marketing/identity"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/engine/exec/match"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// spellings answers match.AskSpellings, or the survey that tells whether that is worth asking.
func (c *comparison) spellings(ctx context.Context) (*diff.Answer, error) {
	q := c.question
	width := len(c.spec.Columns)
	switch {
	case !q.ByKey && width != 1:
		return nil, badQuestion("an id is one column, not %d", width)
	case q.Survey == match.SeekDecimals, q.Survey == match.SeekDigits:
		c.question = &diff.Question{Kind: match.AskCount, Target: q.Target, Survey: q.Survey, Span: match.Always}
		return c.totals(ctx)
	}
	all := &diff.Answer{}
	if lookup, isLookup := c.sch.Table(q.Target, false); isLookup && c.spec.Event == 0 {
		all.Spellings = spellingsOfKeys(c.node.Tables(c.sch).Table(lookup.ID), c.parts)
		return all, nil
	}
	if err := c.allow(c.rows * width); err != nil {
		return nil, err
	}
	answers, rowsOf, err := c.askWithRows(ctx)
	if err != nil {
		return nil, err
	}
	for shard := range answers {
		for i, spelling := range answers[shard].Spellings {
			if all.Spellings == nil {
				all.Spellings = make([]match.Spelling, c.rows*width)
			}
			all.Spellings[int(rowsOf[shard][i/width])*width+i%width] = spelling
		}
	}
	return all, nil
}

func spellingsOfKeys(table *tables.Table, parts []change.Part) (spellings []match.Spelling) {
	if table.Len() == 0 {
		return nil
	}
	var key []byte
	for _, part := range parts {
		for row := range change.PartRowCount(part) {
			written := match.TextOf(part.(*change.Track), 0, row)
			spellings = append(spellings, match.OtherSpelling(written, func(spelling match.Spelling) bool {
				key = match.Respell(key[:0], written, spelling)
				return table.Has(string(key))
			}))
		}
	}
	return spellings
}

// contacts answers diff.AskContacts.
func (c *comparison) contacts(ctx context.Context, registry identity.Registry, ids []string) (_ *diff.Answer, err error) {
	answer := &diff.Answer{}
	if c.question.ExactIDs {
		answer.Contacts, err = registry.Spellings(ctx, ids)
		return answer, err
	}
	answer.Contacts, err = registry.WrittenSpellings(ctx, ids)
	// Asking all shards pays only for a file in which most ids have decimals.
	if err != nil || len(ids) < tabular.BatchRows/2 {
		return answer, err
	}
	shards, err := c.askShards(ctx, func(int) *match.Question { return &match.Question{Kind: match.AskExtent} })
	if err != nil || slices.ContainsFunc(shards, func(a match.Answer) bool { return a.HasTextIDs }) {
		return answer, err
	}
	hasPasts, err := registry.HasPasts(ctx)
	answer.OnlyPlainIDs = !hasPasts
	return answer, err
}

// mayHaveDecimals is diff.Spellings.MayHaveDecimals. It looks into the dictionaries of this node's replicas.
func (in *upload) mayHaveDecimals(rows change.Part, event *schema.EventType, ids *change.Column) bool {
	var contacts, texts change.Strings
	var text []byte
	for row, contact := range change.Contacts(rows) {
		digits, spelling := match.SpellingOf(ids.Text(row))
		if spelling != match.PlainDigits {
			continue
		}
		for _, ending := range plan.IntegerEndings[match.PlainDigits:] {
			text = append(append(text[:0], digits...), ending...)
			contacts.Append(contact)
			texts.Append(text)
		}
	}
	return texts.Len() > 0 && node.MayHoldAny(in.node, in.sch, event.ID, schema.PropID(ids.ID), &contacts, &texts)
}
