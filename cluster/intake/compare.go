package intake

import (
	"context"
	"errors"
	"runtime"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/intake/diff"
	"github.com/musterdb/muster/cluster/marketing/consent"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/engine/exec/match"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// Compare answers what a COPY asks about the stored rows of its target. It changes none of them.
func (w *Writer) Compare(ctx context.Context, base string, q *diff.Question) (*diff.Answer, error) {
	sch, err := w.node.Schema(base)
	if err != nil {
		return nil, err
	}
	memory := w.node.NewUpload()
	defer memory.Close()
	c := &comparison{node: w.node, sch: sch, question: q, allow: blockBudget(memory)}
	defer c.close()
	switch q.Kind {
	case diff.AskHorizon, diff.AskPasts, diff.AskTargets, diff.AskMerging, diff.AskContacts, diff.AskHolders, diff.AskExtend, diff.AskConsent, diff.AskOptOuts:
		return c.identities(ctx)
	case diff.AskPaddedKeys:
		isNew := func(name string) bool {
			return slices.ContainsFunc(q.Columns, func(c diff.Column) bool { return c.Name == name })
		}
		return &diff.Answer{Warnings: w.node.Tables(sch).PaddedKeyWarnings(q.Target, isNew)}, nil
	}
	if err := c.prepare(); err != nil {
		return nil, err
	}
	switch q.Kind {
	case match.AskExtent, match.AskCount:
		return c.totals(ctx)
	case match.AskList:
		return c.page(ctx)
	case match.AskEvents:
		return c.candidates(ctx)
	case match.AskDigests:
		return c.equalPeriods(ctx)
	case match.AskEffects:
		return c.effects(ctx)
	case match.AskSpellings:
		return c.spellings(ctx)
	}
	return nil, badQuestion("there is no kind %.40q", q.Kind)
}

func badQuestion(format string, args ...any) error {
	return diag.New(diag.Invalid, diag.Span{}, diff.BadQuestion+format, args...)
}

// comparison scatters one request to the shards and gathers their answers.
type comparison struct {
	node     *node.Node
	sch      *schema.Schema
	question *diff.Question
	allow    func(bytes int) error

	spec  match.Spec
	parts []change.Part // of the question's blocks; the ID of each column is its index in spec.Columns
	rows  int

	memories []*change.Memory // of the parts
}

func (c *comparison) newMemory() *change.Memory {
	memory := blockMemories.Get().(*change.Memory)
	memory.Reset()
	c.memories = append(c.memories, memory)
	return memory
}

// close must follow the last use of the parts. No answer refers to them.
func (c *comparison) close() {
	for _, memory := range c.memories {
		blockMemories.Put(memory)
	}
}

// prepare resolves the names of the question, and decodes and checks its rows.
func (c *comparison) prepare() error {
	q := c.question
	if len(q.Blocks) > diff.MaxBlocks || len(q.Columns)+len(q.Ignored) > 2*schema.MaxAttributes {
		return badQuestion("it has %d blocks and %d columns", len(q.Blocks), len(q.Columns))
	}
	if len(q.Scope) > len(q.Columns) || q.Lead < 0 || q.Lead >= match.Minute {
		return badQuestion("its scope or its minutes are wrong")
	}
	for i, value := range q.Scope {
		if !value.Null() && value.Type() != q.Columns[i].Type {
			return badQuestion("a value of its scope does not have the type of its column")
		}
	}
	c.spec = q.Spec()
	for i, column := range q.Columns {
		if !column.Type.Storable() {
			return badQuestion("the column %.40q has no type", column.Name)
		}
		c.spec.Columns[i].ID = c.storedID(column.Name)
	}
	if event, ok := c.sch.Event(q.Target); ok {
		if event.Object && q.Kind != match.AskEffects && q.Kind != match.AskSpellings {
			return badQuestion("objects have no times")
		}
		c.spec.Event = event.ID
		// An event that is to be what its row says must not have values that the row lacks.
		for _, prop := range event.Props {
			if q.Hashes && !slices.Contains(q.Ignored, prop.Name) && !slices.ContainsFunc(q.Columns, func(c diff.Column) bool { return c.Name == prop.Name }) {
				c.spec.Columns = append(c.spec.Columns, match.Column{ID: uint32(prop.ID), Type: prop.Type})
			}
		}
	}
	for _, block := range q.Blocks {
		part, err := c.decode(block)
		if err != nil {
			return err
		}
		c.parts = append(c.parts, part)
		c.rows += change.PartRowCount(part)
	}
	// The rows are copied once for their shards, and the answers once more from there.
	const answerBytes = 64
	return c.allow(change.Size(&change.Change{Parts: c.parts}) + c.rows*answerBytes)
}

// storedID returns the id of an attribute or a property of the target, 0 if there is none. Of a look-up it is the column's index + 1.
func (c *comparison) storedID(name string) uint32 {
	if event, ok := c.sch.Event(c.question.Target); ok {
		prop, _ := event.Prop(name)
		return uint32(prop.ID)
	}
	if table, ok := c.sch.Table(c.question.Target, false); ok {
		return uint32(slices.IndexFunc(table.Columns, func(c schema.Column) bool { return c.Name == name }) + 1)
	}
	attr, _ := c.sch.Attr(name)
	return uint32(attr.ID)
}

func (c *comparison) decodePart(block diff.Block) (change.Part, error) {
	ch, _, err := change.DecodeParts(c.newMemory(), block.Change, c.allow)
	if errors.Is(err, change.ErrBytes) {
		return nil, badQuestion("%v", err)
	}
	if err != nil {
		return nil, err
	}
	if len(ch.Parts) != 1 {
		return nil, badQuestion("a block has %d parts", len(ch.Parts))
	}
	return ch.Parts[0], nil
}

// decode returns the rows of a block with the columns that are compared.
func (c *comparison) decode(block diff.Block) (change.Part, error) {
	rows, err := c.decodePart(block)
	if err != nil {
		return nil, err
	}
	var columns *[]change.Column
	kind := match.AskEffects
	switch part := rows.(type) {
	case *change.Track:
		columns = &part.Props
		kind = match.AskEvents
		if c.question.Kind == match.AskSpellings {
			kind = match.AskSpellings
		}
	case *change.Upsert:
		columns = &part.Cols
	case *change.Objects:
		columns = &part.Props
	}
	if columns == nil || kind != c.question.Kind || len(*columns) != len(block.Columns) {
		return nil, badQuestion("a block does not have the rows or the columns that it says")
	}
	for _, index := range block.Columns {
		if index < diff.NotCompared || index >= len(c.question.Columns) {
			return nil, badQuestion("there is no column %d", index)
		}
	}
	*columns = block.Compared(*columns)
	return rows, nil
}

// askShards queries the shards in parallel, with bounded concurrency. question returns nil to skip a shard.
func (c *comparison) askShards(ctx context.Context, question func(shard int) *match.Question) ([]match.Answer, error) {
	answers := make([]match.Answer, c.sch.Options.Spread)
	asking, ctx := errgroup.WithContext(ctx)
	asking.SetLimit(2 * runtime.GOMAXPROCS(0))
	for shard := range answers {
		asking.Go(func() (err error) {
			if q := question(shard); q != nil {
				answers[shard], err = c.node.Compare(ctx, c.sch, shard, q)
			}
			return err
		})
	}
	return answers, asking.Wait()
}

// askWithRows routes each row to its shard. rowsOf maps each shard's rows back to their indexes in the request.
func (c *comparison) askWithRows(ctx context.Context) (_ []match.Answer, rowsOf [][]uint32, _ error) {
	spread := c.sch.Options.Spread
	byPart := make([][][]uint32, len(c.parts))
	for i, part := range c.parts {
		byPart[i] = change.RowsByShard(part, spread, func(id []byte) int { return change.GroupOf(id, spread) })
	}
	rowsOf = make([][]uint32, spread)
	memories := make([]*change.Memory, spread)
	for shard := range memories {
		memories[shard] = c.newMemory()
		rowsOf[shard] = make([]uint32, 0, c.rows/spread*9/8)
	}
	answers, err := c.askShards(ctx, func(shard int) *match.Question {
		q := &match.Question{Kind: c.question.Kind, Spec: c.spec, Show: c.question.Show}
		first := 0
		for i, part := range c.parts {
			if mine := byPart[i][shard]; len(mine) > 0 {
				q.Add(change.PickIn(memories[shard], part, mine))
				for _, row := range mine {
					rowsOf[shard] = append(rowsOf[shard], uint32(first)+row)
				}
			}
			first += change.PartRowCount(part)
		}
		if len(rowsOf[shard]) == 0 {
			return nil
		}
		return q
	})
	return answers, rowsOf, err
}

func (c *comparison) newestLoadIsCutOff() bool {
	return c.node.Catalog().NewestLoadIsCutOff(loadKey(c.sch, diff.KeyPrefix(c.question.Target)))
}

// totals answers with the extent or the count.
func (c *comparison) totals(ctx context.Context) (*diff.Answer, error) {
	if s := c.question.Survey; s != "" && s != match.SeekDigits && s != match.SeekDecimals {
		return nil, diag.New(diag.Invalid, diag.Span{}, "this COPY would guess what its folders or constants mean, which the server no longer supports").
			WithHint("load with the program muster of the server's release")
	}
	q := &match.Question{Kind: c.question.Kind, Spec: c.spec, Span: c.question.Span, Scope: c.question.Scope, EventIDs: c.question.EventIDs}
	q.Survey = c.question.Survey
	q.Claimants = c.question.Claimants
	answers, err := c.askShards(ctx, func(int) *match.Question { return q })
	all := &diff.Answer{CutOff: c.newestLoadIsCutOff()}
	all.Detailed = true
	all.TakesChecks = true
	all.CanDeclare = true
	all.ComparesDigests = c.node.NeedVersion(catalog.VersionOfSafeDefaults) == nil
	all.KnowsHolders = c.node.NotesAddresses(c.sch)
	for i := range answers {
		all.Found = all.Found || answers[i].Found
		all.StoredIDs = append(all.StoredIDs, answers[i].StoredIDs...)
		all.StoredTimes = append(all.StoredTimes, answers[i].StoredTimes...)
		all.SampledIDs = append(all.SampledIDs, answers[i].SampledIDs...)
		all.Unlabelled += answers[i].Unlabelled
		all.Extent = all.Extent.Union(answers[i].Extent)
		all.Count += answers[i].Count
	}
	if err == nil && c.question.AsksOfIDs {
		all.ChecksIDs, err = c.checksIDs(ctx)
	}
	return all, err
}

func (c *comparison) checksIDs(ctx context.Context) (bool, error) {
	if event, exists := c.sch.Event(c.question.Target); exists {
		return c.node.ChecksIDs(ctx, c.sch, event.ID)
	}
	return c.node.NeedVersion(catalog.VersionOfSafeDefaults) == nil, nil
}

// page returns the next page of a listing that scans the shards in order.
func (c *comparison) page(ctx context.Context) (*diff.Answer, error) {
	cursor := c.question.Cursor
	spread := c.sch.Options.Spread
	if cursor.Shard < 0 || cursor.Shard >= spread {
		return nil, badQuestion("the base has no shard %d", cursor.Shard)
	}
	listed, err := c.node.Compare(ctx, c.sch, cursor.Shard, &match.Question{Kind: match.AskList, Spec: c.spec, Span: c.question.Span, Scope: c.question.Scope, Cursor: cursor.Cursor})
	answer := &diff.Answer{Answer: listed, NextShard: cursor.Shard}
	if !listed.More {
		answer.NextShard = cursor.Shard + 1
		answer.Next = match.Cursor{}
		answer.More = answer.NextShard < spread
	}
	if err != nil {
		return nil, err
	}
	return answer, c.spareMerged(ctx, &answer.Page)
}

func (c *comparison) candidates(ctx context.Context) (*diff.Answer, error) {
	answers, rowsOf, err := c.askWithRows(ctx)
	if err != nil {
		return nil, err
	}
	all := &diff.Answer{}
	all.Detailed = true
	all.Candidates = match.NoCandidates(c.rows)
	all.Candidates.Ends = make([]int32, 0, c.rows)
	all.Candidates.ByID = make([]bool, 0, c.rows)
	for shard := range answers {
		all.Count += answers[shard].Count
		all.HasDecimals = all.HasDecimals || answers[shard].HasDecimals
		all.Candidates.Insert(&answers[shard].Candidates, rowsOf[shard])
		all.Details.Insert(&answers[shard].Details, rowsOf[shard], c.rows)
		all.Shown = append(all.Shown, answers[shard].Shown...)
	}
	if c.question.CompletesAnswers {
		if err := consent.Of(c.node, c.sch).CompleteAnswers(ctx, c.parts); err != nil {
			return nil, err
		}
	}
	return all, c.followMerges(ctx, all)
}

// equalPeriods counts first, so that a few rows never have many stored events hashed. The caller learns no digest of the base.
func (c *comparison) equalPeriods(ctx context.Context) (*diff.Answer, error) {
	file := c.question.Digests
	if file == nil || !file.IsValid() {
		return nil, badQuestion("its digests are wrong")
	}
	wanted := &match.Digests{Shift: file.Shift, First: file.First, Events: slices.Clone(file.Events)}
	all := &diff.Answer{EqualPeriods: make([]bool, len(file.Events))}
	for _, sums := range [][]uint64{nil, file.Sums} {
		wanted.Sums = sums
		answers, err := c.askShards(ctx, func(int) *match.Question {
			return &match.Question{Kind: match.AskDigests, Spec: c.spec, Digests: wanted}
		})
		if err != nil {
			return nil, err
		}
		stored := match.Digests{Events: make([]int64, len(file.Events)), Sums: make([]uint64, len(sums))}
		for i := range answers {
			stored.Add(&answers[i].Digests)
		}
		for i := range wanted.Events {
			all.EqualPeriods[i] = stored.Events[i] == file.Events[i] && (sums == nil || stored.Sums[i] == sums[i])
			if !all.EqualPeriods[i] {
				wanted.Events[i] = 0
			}
		}
	}
	if !c.question.CompletesAnswers {
		return all, nil
	}
	return all, consent.Of(c.node, c.sch).CompleteAnswers(ctx, []change.Part{&change.Track{Event: c.spec.Event}})
}

func (c *comparison) effects(ctx context.Context) (*diff.Answer, error) {
	if len(c.parts) != 1 {
		return nil, badQuestion("it has %d blocks, not one", len(c.parts))
	}
	all := &diff.Answer{}
	upsert, isUpsert := c.parts[0].(*change.Upsert)
	if lookup, ok := c.sch.Table(c.question.Target, false); ok && isUpsert {
		table := c.node.Tables(c.sch).Table(lookup.ID)
		all.Stored = table.Len() > 0
		all.Effects = match.LookupRows(&c.spec, upsert, table.Has, func(key string, id uint32) schema.Value { return table.Value(key, int(id)-1) })
		return all, nil
	}
	if event, _ := c.sch.Event(c.question.Target); isUpsert != (c.question.Target == bind.ContactsTable) || !isUpsert && (event == nil || !event.Object) {
		return nil, diag.New(diag.Conflict, diag.Span{}, "%.80q is no longer what the rows were made for", c.question.Target).WithHint("run the COPY again")
	}

	answers, rowsOf, err := c.askWithRows(ctx)
	if err != nil {
		return nil, err
	}
	all.Effects = make([]match.Effect, c.rows)
	for shard := range answers {
		all.Stored = all.Stored || answers[shard].Stored
		for i, effect := range answers[shard].Effects {
			all.Effects[rowsOf[shard][i]] = effect
		}
	}
	if !isUpsert {
		return all, nil
	}
	var unchanged []int
	for row, effect := range all.Effects {
		if effect == match.Keeps {
			unchanged = append(unchanged, row)
		}
	}
	if known := c.question.FollowsCutOff; known != nil {
		all.CutOff = *known
	} else {
		all.CutOff = c.newestLoadIsCutOff()
	}
	unfinished, err := consent.Of(c.node, c.sch).Unfinished(ctx, c.asWritten(upsert), unchanged, all.CutOff)
	for _, row := range unfinished {
		all.Effects[row] = match.Completes
	}
	return all, err
}

// asWritten returns compared rows with the ids that their columns have in the base.
func (c *comparison) asWritten(compared *change.Upsert) *change.Upsert {
	written := *compared
	written.Cols = slices.Clone(compared.Cols)
	for i := range written.Cols {
		written.Cols[i].ID = c.spec.Columns[written.Cols[i].ID].ID
	}
	return &written
}
