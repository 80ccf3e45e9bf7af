package diff

import (
	"context"
	"encoding/binary"
	"encoding/gob"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"

	"github.com/musterdb/muster/cluster/marketing/consent"
	"github.com/musterdb/muster/cluster/marketing/identity"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/engine/exec/match"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// Ask has the shards of a base answer a question.
type Ask func(context.Context, *Question) (*Answer, error)

// AskPaddedKeys asks for the Warnings about look-ups that the new properties in the question's Columns point to.
const AskPaddedKeys match.Kind = "padded keys"

// IsOptional says whether a load goes on if an older server does not know the question.
func (q *Question) IsOptional() bool {
	return slices.Contains([]match.Kind{AskPasts, AskHorizon, AskContacts, AskOptOuts, AskPaddedKeys, match.AskSpellings}, q.Kind)
}

// Question is a match.Question for all shards. It has names in the place of ids, because a dry run compares columns that the base
// does not have yet.
type Question struct {
	Kind   match.Kind `json:"kind"`
	Target string     `json:"target"` // contacts, or the name of a type or a look-up

	Columns    []Column `json:"columns,omitempty"`
	Ignored    []string `json:"ignored,omitempty"` // with Hashes all other properties are compared, also those that no row has
	ByID       bool     `json:"by_id,omitempty"`
	CompareIDs bool     `json:"compare_ids,omitempty"`
	Hashes     bool     `json:"hashes,omitempty"`
	Blocks     []Block  `json:"blocks,omitempty"`

	match.Lookup
	Show bool `json:"show,omitempty"`

	Scope  []schema.Value `json:"scope,omitempty"`
	Span   match.Span     `json:"span"`
	Cursor Cursor         `json:"cursor"`
	Survey match.Survey   `json:"survey,omitempty"`

	EventIDs  []uint64 `json:"event_ids,omitempty"`
	Claimants []byte   `json:"claimants,omitempty"`

	// AsksOfIDs has AskExtent fill Answer.ChecksIDs.
	AsksOfIDs bool `json:"asks_of_ids,omitempty"`

	// ExactIDs says that the rows of AskContacts create contacts under their ids as they are written.
	ExactIDs bool `json:"exact_ids,omitempty"`
	// LastEvents has, by former ids, the time in ms of the newest event that the COPY gives to the merge target.
	LastEvents map[string]int64 `json:"last_events,omitempty"`

	// FollowsCutOff is the CutOff of the first answer about effects. Later the newest load is this one. It is nil in the first question.
	FollowsCutOff *bool `json:"follows_cut_off,omitempty"`

	// CompletesAnswers has the channels read the stored answers of the contacts of AskEvents, as they would after a write of its rows.
	CompletesAnswers bool `json:"completes_answers,omitempty"`

	// Horizon is that of the COPY. The rows are compared where later merges have put their events.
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
	Withheld  bool // with effects or Show: the caller may not read, so there are none. With pasts: the server keeps none
	// ChecksIDs says that the shards store an event id once for each contact, or will once the type exists.
	ChecksIDs bool
	// TakesChecks comes with the extent. It says that all nodes know change.EventCheck.
	TakesChecks bool
	Warnings    []string

	Pasts   map[string]identity.Past
	Horizon node.Horizon
	Clock   int64 // read after Horizon, ms
	NoPasts bool  // no id had a past at Horizon
	Targets map[string]bool
	Filter  Filter
	Cells   []consent.Cell // of the question's block

	Contacts     []identity.Spelling
	OnlyPlainIDs bool // the base is known to have no others, so a long load need not ask again
}

// Filter is a Bloom filter for clients before data format 16. They request the pasts of the ids that pass it.
type Filter struct {
	Bits     []uint64
	HashKeys []change.HashKey
}

// FullFilter returns the filter that has all ids.
func FullFilter() Filter {
	const words = 1 << 17 // those clients take any other size for an empty filter
	return Filter{Bits: slices.Repeat([]uint64{math.MaxUint64}, words), HashKeys: []change.HashKey{{}}}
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
