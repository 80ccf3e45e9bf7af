package match

import (
	"fmt"

	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// Kind says what a Question asks.
type Kind string

// The kinds of questions, with the fields of the Answer that each fills.
const (
	AskExtent  Kind = "extent"  // Extent: between which instants the type has events. StoredIDs: which of EventIDs they have
	AskCount   Kind = "count"   // Count and Unlabelled: how many of its events lie in Span and in the scope
	AskList    Kind = "list"    // Page, Next and More: its events in Span and in the scope, from Cursor on
	AskEvents  Kind = "events"  // Candidates: which stored events the rows of Events may be. Count: the rows that only the scope leaves none
	AskEffects Kind = "effects" // Effects and Stored: what the rows of Contacts or of Objects would do

	AskSpellings Kind = "spellings" // Spellings: how the ids or keys of Events are stored
	AskDigests   Kind = "digests"   // Digests: those of the stored events, in the periods in which the question's have any
)

// Question is what one shard is asked. It travels between nodes as gob.
type Question struct {
	Kind   Kind
	Spec   Spec
	Span   Span
	Cursor Cursor
	// Scope has for each of Spec.Columns the value that an event must have to be counted or listed.
	Scope []schema.Value
	// Show asks for the values of the event that is most similar to the first row.
	Show bool
	// EventIDs are hashes of ids, or with Spec.ByKey of keys, that are looked for under any contact.
	EventIDs []uint64
	// Claimants may have a contact for each of them, whose own events do not count.
	Claimants []byte
	// Survey makes AskCount fill Answer.Found instead.
	Survey Survey
	// Digests are those of a file. Without their sums, the shard only counts.
	Digests *Digests

	Events   []*change.Track
	Contacts *change.Upsert
	Objects  *change.Objects
}

// Answer is what a shard says. The zero Answer is that of a shard without data, which has no element for any row.
type Answer struct {
	Extent     Span
	Count      int64
	Candidates Candidates
	Effects    []Effect
	Stored     bool // the shard has contacts, or objects of the type

	Page change.DeleteEvents
	Next Cursor
	More bool

	// Detailed is always true. The programs of 0.3.0 refuse an answer without it.
	Detailed   bool
	Details    Details
	Unlabelled int64          // events that are out of the scope only because they have no value
	Shown      []schema.Value // by column
	StoredIDs  []uint64

	// These come with StoredIDs, but only for a question with Spec.Hashes.
	StoredTimes []int64
	SampledIDs  []uint64

	Found bool // the shard has what the Survey looks for
	// HasDecimals comes with Candidates. It is false if no key or marked id of a row is stored with decimals.
	HasDecimals bool
	// Spellings has, row after row, OtherSpelling for each column. It may be nil if there is none.
	Spellings []Spelling
	// HasTextIDs comes with the extent. It is false if the ids of all contacts are integers.
	HasTextIDs bool
	Digests    Digests
}

// Add adds the rows of a part to a question.
func (q *Question) Add(part change.Part) {
	switch part := part.(type) {
	case *change.Track:
		q.Events = append(q.Events, part)
	case *change.Upsert:
		q.Contacts = part
	case *change.Objects:
		q.Objects = part
	}
}

// Parts returns the parts that have the question's rows.
func (q *Question) Parts() (parts []change.Part) {
	switch {
	case q.Contacts != nil:
		return append(parts, q.Contacts)
	case q.Objects != nil:
		return append(parts, q.Objects)
	}
	for _, part := range q.Events {
		parts = append(parts, part)
	}
	return parts
}

// Answer answers a question. contacts has for each row of its Parts the shard row of the contact, or NoContact.
func (s Shard) Answer(q *Question, contacts []uint32) (a Answer, err error) {
	event := q.Spec.Event
	switch {
	case q.Kind == AskExtent:
		a.Extent = s.extent(event)
		a.HasTextIDs = !s.View.HasIntegerIDs()
		s.findIdentities(q, &a)
	case q.Kind == AskCount && q.Survey != "":
		a.Found, err = s.survey(q)
	case q.Kind == AskCount:
		a.Count, a.Unlabelled = s.count(q)
	case q.Kind == AskList:
		a.Page, a.Next, a.More, err = s.list(q)
	case q.Kind == AskSpellings && q.Spec.ByKey:
		a.Spellings, err = s.spellingsByKey(q, contacts)
	case q.Kind == AskSpellings:
		a.Spellings, err = s.spellingsByID(q, contacts)
	case q.Kind == AskDigests:
		a.Digests = s.digests(q)
	case q.Kind == AskEvents:
		a, err = s.events(q, contacts)
	case q.Kind == AskEffects && q.Contacts != nil:
		a.Stored = s.View.LiveCount() > 0
		a.Effects = s.contacts(&q.Spec, q.Contacts, contacts)
	case q.Kind == AskEffects && q.Objects != nil:
		a.Stored = s.View.Events.Events(event) > 0
		a.Effects, err = s.objects(&q.Spec, q.Objects, contacts)
	default:
		err = fmt.Errorf("a shard cannot answer a comparison of the kind %q", q.Kind)
	}
	a.Detailed = true
	return a, err
}
