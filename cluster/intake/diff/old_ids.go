package diff

import (
	"context"
	"math"

	"github.com/musterdb/muster/cluster/marketing/consent"
	"github.com/musterdb/muster/cluster/marketing/identity"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/engine/exec/match"
	"github.com/musterdb/muster/engine/ingest"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// The kinds of questions that the record of identities answers, and no shard.
const (
	AskPasts    match.Kind = "pasts"    // Pasts: of the ids in the question's one block, which is a Delete
	AskHorizon  match.Kind = "horizon"  // Horizon, Clock and NoPasts
	AskTargets  match.Kind = "targets"  // Targets: among the ids of such a block, since the question's Horizon
	AskMerging  match.Kind = "merging"  // Targets: those of them that are being merged now
	AskContacts match.Kind = "contacts" // Contacts and OnlyPlainIDs: for the ids of such a block
	AskHolders  match.Kind = "holders"  // FormerHolders: of the folded addresses in such a block, in the attribute By
	AskExtend   match.Kind = "extend"   // nothing; the server records the question's LastEvents
	AskConsent  match.Kind = "consent"  // Cells: the opt-ins in the question's block of rows with merged ids or former addresses. The server records its opt-outs
	AskOptOuts  match.Kind = "opt-outs" // Cells: the opt-outs in the question's block of rejected rows, which the server records
)

// BadQuestion begins the error for a question that a server does not understand, in every release.
const BadQuestion = "the comparison cannot be made: "

// OldIDs redirects the rows of merged contacts to their merge targets, and rejects the rows of erased contacts. It runs before the
// comparison, which then finds the events where the merge put them. It also applies to rows that are not compared. A nil OldIDs
// does nothing.
//
// The shards handle later merges and erasures. For that, every block and request of the COPY carries its Horizon.
type OldIDs struct {
	ask             Ask
	find            FindPasts // nil if ask finds them
	target          string
	horizon         node.Horizon
	began           int64 // by the server's clock, ms; 0 for a batch
	asOf            int64 // later merges and erasures are left to the shards, ms
	off             bool  // no id had a past at the horizon
	followed        int64 // rows
	byFormerAddress int64 // rows
	dryRun          bool
	fills           bool // they are rows of contacts
	objects         ownObjects
	former          map[int]string // of the last batch: the ids that rows had before they followed a merge, by their index in it
}

// BeginOldIDs must precede whatever a COPY asks about contacts. It returns nil for a look-up, and with the option reuse_ids.
func BeginOldIDs(ctx context.Context, stmt *ast.CopyFrom, sch *schema.Schema, options *Options, ask Ask, dryRun bool) (*OldIDs, error) {
	if _, isLookup := sch.Table(stmt.Target.Name, false); isLookup || options.reuseIDs {
		return nil, nil
	}
	answer, err := ask(ctx, &Question{Kind: AskHorizon, Target: stmt.Target.Name})
	if err != nil {
		return nil, err
	}
	return &OldIDs{ask: ask, target: stmt.Target.Name, horizon: answer.Horizon, began: answer.Clock, asOf: math.MaxInt64, off: answer.NoPasts, dryRun: dryRun}, nil
}

// FindPasts returns the past of those ids that were merged away or erased.
type FindPasts func(context.Context, *change.Strings) (map[string]identity.Past, error)

// FollowOldIDs is BeginOldIDs for a batch, which runs on the server and has a cheaper way to find pasts.
func FollowOldIDs(target string, horizon node.Horizon, ask Ask, dryRun bool, find FindPasts) *OldIDs {
	return &OldIDs{ask: ask, find: find, target: target, horizon: horizon, asOf: math.MaxInt64, dryRun: dryRun}
}

// Horizon returns the horizon of the COPY, which is zero if o is nil.
func (o *OldIDs) Horizon() node.Horizon {
	if o == nil {
		return node.Horizon{}
	}
	return o.horizon
}

// Asking returns an Ask that adds the horizon to each question.
func (o *OldIDs) Asking(ask Ask) Ask {
	return func(ctx context.Context, q *Question) (*Answer, error) {
		q.Horizon = o.Horizon()
		if q.Kind == AskTargets && q.Horizon == (node.Horizon{}) {
			return &Answer{Withheld: true}, nil
		}
		return ask(ctx, q)
	}
}

// Pin resolves ids as of the start of a positional load's first run. Some groups may already have a block from an earlier run, so
// every run must route its rows alike. firstRun is that time in ms, or 0 during the first run.
func (o *OldIDs) Pin(firstRun int64) {
	switch {
	case o == nil:
	case firstRun != 0:
		o.asOf = firstRun
		o.horizon = o.horizon.NotAfter(firstRun)
	case o.horizon != node.Horizon{}:
		o.asOf = o.began
	}
}

// Targets returns the contacts that took part in a merge during the COPY. It accepts at most one batch of ids.
func (o *OldIDs) Targets(ctx context.Context, contacts []string) (map[string]bool, error) {
	if o.Horizon() == (node.Horizon{}) {
		return nil, nil
	}
	var ids change.Strings
	for _, id := range contacts {
		ids.AppendString(id)
	}
	answer, err := o.Asking(o.ask)(ctx, idsQuestion(AskTargets, o.target, ids))
	if err != nil {
		return nil, err
	}
	return answer.Targets, nil
}

// ReasonErased is why Follow rejects a row.
const ReasonErased = "the contact was erased, and the row is not newer than that; the option reuse_ids stores such rows"

// Follow applies merges and erasures to a mapped batch, and returns how many rows it rejected.
func (o *OldIDs) Follow(ctx context.Context, batch *tabular.Batch, mapped *ingest.Result) (rejected int, err error) {
	if o == nil {
		return 0, nil
	}
	o.former = nil
	withheld, err := o.withholdOptIns(ctx, batch, mapped)
	if err != nil || o.off || mapped.Part == nil {
		return withheld, err
	}
	rejected, err = o.followIDs(ctx, batch, mapped)
	return withheld + rejected, err
}

func (o *OldIDs) followIDs(ctx context.Context, batch *tabular.Batch, mapped *ingest.Result) (rejected int, _ error) {
	pasts, err := o.pastsOf(ctx, mapped.Part)
	if err != nil {
		return 0, err
	}
	// A contact that is made of an erased person's address has another id, but is that person.
	for id, erasedAt := range mapped.ErasedAddresses {
		if pasts == nil {
			pasts = map[string]identity.Past{}
		}
		past := pasts[id]
		past.Deletion = node.Deletion{At: max(past.Deletion.At, erasedAt), Lasting: true}
		pasts[id] = past
	}
	if len(pasts) == 0 {
		o.objects.prefer(mapped.Part, nil)
		return 0, nil
	}
	if err := o.extendMerges(ctx, mapped.Part, pasts); err != nil {
		return 0, err
	}
	contacts, _ := mapped.Part.(*change.Upsert)
	o.fills = contacts != nil
	reasons := map[int]string{}
	var followed []int
	var formerIDs change.Strings
	change.Reassign(mapped.Part, func(row int, id []byte) []byte {
		past, has := pasts[string(id)]
		if !has {
			return id
		}
		contact := contactOfRow(past.AsOf(o.asOf), mapped.Part, row, string(id))
		switch {
		case past.Suppressed && o.asOf == math.MaxInt64: // a suppression has no time, so a pinned load leaves it to the server
			reasons[row] = node.SuppressedReason("id")
			return id
		case contact == string(id), contact == "" && contacts != nil && contacts.Existing: // the latter creates nobody anyway
			return id
		case contact == "":
			reasons[row] = ReasonErased
			return id
		}
		followed = append(followed, row)
		formerIDs.Append(id)
		return []byte(contact)
	})
	o.followed += int64(len(followed))
	o.noteFormerIDs(batch, mapped, followed, &formerIDs)
	o.objects.prefer(mapped.Part, followed)
	if contacts != nil {
		if err := o.tellConsents(ctx, contacts, followed, formerIDs); err != nil {
			return 0, err
		}
		identity.FillOnly(contacts, followed)
	}
	mapped.Reject(batch, reasons)
	return len(reasons), nil
}

func (o *OldIDs) noteFormerIDs(batch *tabular.Batch, mapped *ingest.Result, followed []int, formerIDs *change.Strings) {
	if len(followed) == 0 {
		return
	}
	kept := mapped.Kept(batch)
	o.former = make(map[int]string, len(followed))
	for i, id := range identity.ListOf(formerIDs) {
		o.former[kept[followed[i]]] = id
	}
}

// FormerIDs returns the id that each row of a mapped batch had before Follow redirected it, or "" if it has kept its id. It is nil if
// all have. Later stages may have rejected rows.
func (o *OldIDs) FormerIDs(batch *tabular.Batch, mapped *ingest.Result) []string {
	if o == nil || o.former == nil {
		return nil
	}
	var ids []string
	for _, i := range mapped.Kept(batch) {
		ids = append(ids, o.former[i])
	}
	return ids
}

// tellConsents sends some rows under the ids that the file has for them. They overwrite nothing, but can withdraw a consent. Their
// opt-ins are taken out.
func (o *OldIDs) tellConsents(ctx context.Context, contacts *change.Upsert, followed []int, formerIDs change.Strings) error {
	if len(followed) == 0 || o.dryRun || o.horizon == (node.Horizon{}) {
		return nil
	}
	rows := make([]uint32, len(followed))
	for i, row := range followed {
		rows[i] = uint32(row)
	}
	former := *change.Pick(contacts, rows).(*change.Upsert)
	former.IDs = formerIDs
	answer, err := o.ask(ctx, &Question{Kind: AskConsent, Target: o.target, Blocks: []Block{{Change: encode(nil, &former)}}})
	if err != nil {
		return err
	}
	var optIns []consent.Cell
	for _, cell := range answer.Cells {
		if cell.Row >= 0 && cell.Row < len(followed) {
			optIns = append(optIns, consent.Cell{Row: followed[cell.Row], Attr: cell.Attr})
		}
	}
	consent.SkipCells(contacts, optIns)
	return nil
}

// extendMerges records that events which are newer than a merge go to its target. The next load must find them there, even if a
// contact has the old id again by then.
func (o *OldIDs) extendMerges(ctx context.Context, part change.Part, pasts map[string]identity.Past) error {
	track, hasEvents := part.(*change.Track)
	if !hasEvents || o.dryRun || o.horizon == (node.Horizon{}) {
		return nil
	}
	lastEvents := map[string]int64{}
	for row, ms := range track.Times {
		id := string(track.Contact(row))
		if past, has := pasts[id]; has && past.AsOf(o.asOf).ExtendsMerge(id, ms) {
			lastEvents[id] = max(lastEvents[id], ms)
		}
	}
	if len(lastEvents) == 0 {
		return nil
	}
	_, err := o.ask(ctx, &Question{Kind: AskExtend, Target: o.target, LastEvents: lastEvents})
	return err
}

func contactOfRow(past identity.Past, part change.Part, row int, id string) string {
	var createdAt int64
	switch part := part.(type) {
	case *change.Track:
		return past.ContactOfEvent(id, part.Times[row])
	case *change.Upsert:
		for i := range part.Cols {
			if c := &part.Cols[i]; c.ID == uint32(schema.AttrCreatedAt) && c.Op(row).Sets() {
				createdAt = c.Ints[row]
			}
		}
	}
	return past.ContactOfRecord(id, createdAt)
}

func (o *OldIDs) pastsOf(ctx context.Context, part change.Part) (map[string]identity.Past, error) {
	if o.find != nil {
		return o.find(ctx, change.ContactIDs(part))
	}
	ids := *change.ContactIDs(part)
	if change.ContactCodes(part) != nil { // a dictionary may have ids that no row has
		ids = change.Strings{}
		for _, id := range change.Contacts(part) {
			ids.Append(id)
		}
	}
	answer, err := o.ask(ctx, idsQuestion(AskPasts, o.target, ids))
	if err != nil {
		return nil, err
	}
	return answer.Pasts, nil
}

func idsQuestion(kind match.Kind, target string, ids change.Strings) *Question {
	return &Question{Kind: kind, Target: target, Blocks: []Block{{Change: encode(nil, &change.Delete{IDs: ids})}}}
}

// Notes returns what the answer of the COPY says of the rows that have followed a merge or a former address.
func (o *OldIDs) Notes() (notes []string) {
	if o != nil && o.byFormerAddress > 0 {
		notes = append(notes, counted(o.byFormerAddress, "row has a former address of its contact, and gives", "rows have former addresses of their contacts, and give")+" no consent")
	}
	if o == nil || o.followed == 0 {
		return notes
	}
	text := counted(o.followed, "row has the id of a merged contact, and belongs", "rows have the ids of merged contacts, and belong") + " to the merge target"
	if o.fills {
		text += ", of which only empty attributes are filled"
	}
	if o.objects.yielded > 0 {
		text += "; " + counted(o.objects.yielded, "row", "rows") + " changed nothing, because the target has its own row for that object"
	}
	return append(notes, text+"; the option reuse_ids creates such contacts again")
}
