package diff

import (
	"context"
	"encoding/binary"
	"encoding/gob"
	"encoding/json"
	"errors"
	"fmt"
	"io"

	"github.com/musterdb/muster/cluster/marketing/consent"
	"github.com/musterdb/muster/cluster/marketing/identity"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/engine/exec/match"
	"github.com/musterdb/muster/engine/ingest"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// Ask has the shards of a base answer a question.
type Ask func(context.Context, *Question) (*Answer, error)

// AskPaddedKeys asks for the Warnings about look-ups that the new properties in the question's Columns point to.
const AskPaddedKeys match.Kind = "padded keys"

// Question is what a COPY asks the server about a base. Kind selects the question, and each group of fields below names the kinds
// that read it. The kinds of package match go to all shards as a match.Question. Columns have names here in the place of ids, because a
// dry run compares columns that the base does not have yet.
type Question struct {
	Kind   match.Kind `json:"kind"`
	Target string     `json:"target"` // contacts, or the name of a type or a look-up
	// Blocks has the rows of match.AskEvents, AskEffects and AskSpellings, and the ids or rows of the kinds in old_ids.go.
	Blocks []Block `json:"blocks,omitempty"`

	// For all kinds of package match: how rows are compared. Spec converts these fields.

	// Columns are the compared attributes or properties. For AskPaddedKeys they are the new properties.
	Columns []Column `json:"columns,omitempty"`
	// ByID makes a row with an event id the stored event with that id, whatever its time.
	ByID bool `json:"by_id,omitempty"`
	// CompareIDs compares the event id like one more column.
	CompareIDs bool `json:"compare_ids,omitempty"`
	// Hashes asks for the content hashes of the stored events, by which they can be removed. All properties are then compared, even
	// those that no row has, except for the Ignored ones.
	Hashes  bool     `json:"hashes,omitempty"`
	Ignored []string `json:"ignored,omitempty"`
	// Lookup says among which events of its contact a row is sought.
	match.Lookup

	// For match.AskEvents:

	// Show asks for the values of the stored event that is most similar to the first row.
	Show bool `json:"show,omitempty"`
	// CompletesAnswers has the channels read the stored answers of the rows' contacts, as they would after a write of the rows.
	CompletesAnswers bool `json:"completes_answers,omitempty"`

	// Digests are those of the rows, for match.AskDigests. That reads CompletesAnswers too.
	Digests *match.Digests `json:"digests,omitempty"`

	// For match.AskEffects:

	// FollowsCutOff is the CutOff of the load's first answer, and nil in its first question. The server cannot tell it again, because
	// the newest load is this one by then.
	FollowsCutOff *bool `json:"follows_cut_off,omitempty"`

	// For match.AskCount and AskList: which stored events are meant.

	// Span has their times.
	Span match.Span `json:"span"`
	// Scope has for each of Columns the value that they must have. It limits the search for EventIDs too.
	Scope []schema.Value `json:"scope,omitempty"`
	// Cursor is where the previous page of AskList has ended.
	Cursor Cursor `json:"cursor"`
	// Survey replaces the count by a yes or no in Answer.Found. With AskSpellings it asks whether any spelling can differ.
	Survey match.Survey `json:"survey,omitempty"`

	// For match.AskExtent:

	// EventIDs are hashes of ids or keys that are looked for under any contact.
	EventIDs []uint64 `json:"event_ids,omitempty"`
	// Claimants may name a contact for each of EventIDs, whose own events do not count.
	Claimants []byte `json:"claimants,omitempty"`
	// AsksOfIDs has the server fill Answer.ChecksIDs.
	AsksOfIDs bool `json:"asks_of_ids,omitempty"`

	// For the record of identities:

	// ExactIDs says that the rows of AskContacts create contacts under their ids as they are written.
	ExactIDs bool `json:"exact_ids,omitempty"`
	// By is the attribute of AskHolders.
	By string `json:"by,omitempty"`
	// LastEvents is for AskExtend. It has, by former ids, the time in ms of the newest event that the COPY gives to the merge target.
	LastEvents map[string]int64 `json:"last_events,omitempty"`
	// Horizon tells which merges and erasures the COPY has seen when it began. AskTargets asks about the later ones, and
	// match.AskEvents compares rows where those have put their events. It is zero with the option reuse_ids.
	Horizon node.Horizon `json:"horizon,omitzero"`
}

// Column is a match.Column by its name.
type Column struct {
	Name  string      `json:"name"`
	Type  schema.Type `json:"type"`
	Scope bool        `json:"scope,omitempty"`
	Key   bool        `json:"key,omitempty"`
	Aside bool        `json:"aside,omitempty"`

	IsID bool `json:"is_id,omitempty"`
}

// Spec returns how the rows are compared, without the ids of the type and the columns.
func (q *Question) Spec() match.Spec {
	spec := match.Spec{ByID: q.ByID, CompareIDs: q.CompareIDs, Hashes: q.Hashes, Lookup: q.Lookup}
	for _, c := range q.Columns {
		spec.Columns = append(spec.Columns, match.Column{Type: c.Type, Scope: c.Scope, Key: c.Key, Aside: c.Aside, IsID: c.IsID})
	}
	return spec
}

// Block is some rows of a question.
type Block struct {
	// Columns has for each column of the change its index in Question.Columns, or NotCompared.
	Columns []int  `json:"columns"`
	Change  []byte `json:"-"` // encoded, with one part
}

// Compared returns the columns of the block's change that are compared, each with its index in the question as its ID.
func (b Block) Compared(all []change.Column) (compared []change.Column) {
	for i, index := range b.Columns {
		if index != NotCompared {
			column := all[i]
			column.ID = uint32(index)
			compared = append(compared, column)
		}
	}
	return compared
}

// NotCompared is the index of a column that a comparison leaves out.
const NotCompared = -1

// Cursor is the resume position of a listing across shards.
type Cursor struct {
	Shard int
	match.Cursor
}

// Answer combines the shards' answers. Its arrays are parallel to the rows of the question's blocks.
type Answer struct {
	match.Answer
	NextShard int  // of Next
	CutOff    bool // with the extent and the effects on contacts: the newest load into the target has not finished
	Withheld  bool // with effects or Show: the caller may not read, so there are none. With AskTargets: the load has no horizon
	// ChecksIDs says that the shards store an event id once for each contact, or will once the type exists.
	ChecksIDs bool
	// CanDeclare is true with every count. Without it, the client of 0.3.0 takes equal rows of different folders for repeats.
	CanDeclare bool
	// TakesChecks is true with every extent. The client of 0.3.0 sends no change.EventCheck without it.
	TakesChecks bool
	// ComparesDigests comes with the extent. It says that all nodes answer match.AskDigests, which fills EqualPeriods.
	ComparesDigests bool
	EqualPeriods    []bool
	KnowsHolders    bool     // with the extent: the shards note former addresses, and the server answers AskHolders
	Warnings        []string // of AskPaddedKeys

	// The answers of the record of identities. old_ids.go says which kind fills which.

	Pasts   map[string]identity.Past // by id; only those that were merged away or erased
	Horizon node.Horizon
	Clock   int64           // read after Horizon, ms
	NoPasts bool            // no id had a past at Horizon
	Targets map[string]bool // the ids that take part in a merge
	Cells   []consent.Cell  // of the question's block

	FormerHolders map[string][]ingest.FormerHolder // by address

	Contacts     []identity.Spelling // for each id, under which form of it the contact is stored
	OnlyPlainIDs bool                // the base is known to have no others, so a long load need not ask again
}

// Reads says whether the answer shows values or contacts, and not only whether a row is stored.
func (q *Question) Reads() bool { return q.Hashes || q.Kind == match.AskList }

// Encode returns the body of a request: the question as JSON, then the change of each block. Each has its length before it, as
// a u32 in little endian.
func (q *Question) Encode() []byte {
	head, _ := json.Marshal(q) // texts and numbers
	size := 4 + len(head)
	for _, b := range q.Blocks {
		size += 4 + len(b.Change)
	}
	body := appendSized(make([]byte, 0, size), head)
	for _, b := range q.Blocks {
		body = appendSized(body, b.Change)
	}
	return body
}

func appendSized(dst, content []byte) []byte {
	return append(binary.LittleEndian.AppendUint32(dst, uint32(len(content))), content...)
}

// maxHead bounds the JSON of a question. It has room for the names of all columns of a file.
const maxHead = 2 << 20

// DecodeQuestion reads what Encode wrote. The changes alias the body.
func DecodeQuestion(body []byte) (*Question, error) {
	head, body, err := cutSized(body)
	if err != nil {
		return nil, err
	}
	if len(head) > maxHead {
		return nil, fmt.Errorf("its head has more than %d bytes", maxHead)
	}
	q := &Question{}
	if err := json.Unmarshal(head, q); err != nil {
		return nil, err
	}
	for i := range q.Blocks {
		q.Blocks[i].Change, body, err = cutSized(body)
		if err != nil {
			return nil, err
		}
	}
	if len(body) > 0 {
		return nil, errors.New("it goes on after its last block")
	}
	return q, nil
}

func cutSized(b []byte) (content, rest []byte, err error) {
	if len(b) < 4 || uint64(binary.LittleEndian.Uint32(b)) > uint64(len(b)-4) {
		return nil, nil, io.ErrUnexpectedEOF
	}
	end := 4 + int(binary.LittleEndian.Uint32(b))
	return b[4:end:end], b[end:], nil
}

// Encode writes the body of a response, as gob.
func (a *Answer) Encode(w io.Writer) error { return gob.NewEncoder(w).Encode(a) }

// DecodeAnswer reads what Encode wrote.
func DecodeAnswer(r io.Reader) (*Answer, error) {
	a := &Answer{}
	return a, gob.NewDecoder(r).Decode(a)
}

// KeyPrefix begins the keys under which the catalog records the loads into a target.
func KeyPrefix(target string) string { return target + "-" }
