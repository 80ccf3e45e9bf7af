package guard

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math"

	"github.com/musterdb/muster/cluster/live/feed"
	"github.com/musterdb/muster/cluster/replica/command"
	"github.com/musterdb/muster/engine/incremental/transition"
	"github.com/musterdb/muster/storage/section"
)

// The first byte of a command. docs/contributing/format-guards.md has the rest.
const (
	kindStep    = 1
	kindErase   = 2
	kindDrop    = 3
	kindRetire  = 4
	kindInherit = 5

	kindInheritEvents = 6
	kindLeave         = 7

	kindInheritTransition = 8
	kindFinish            = 9
)

// What a transition stands for, as its last byte says.
const (
	sortPlain  = 0
	sortListed = 1
	sortEvent  = 2 // the reference follows
	sorts      = 3 // the byte also has the step of a flow, times this
)

func begin(kind byte) *section.Encoder { return &section.Encoder{B: []byte{kind}} }

// Erase returns the command that removes the ids of some deleted contacts from a ledger. It has their hashes, not the ids.
func Erase(ids [][]byte) []byte {
	e := begin(kindErase)
	encodeList(e, ids, func(id []byte) { e.Fixed64(feed.HashID(id)) })
	return e.B
}

// Drop returns the command that forgets triggers and sets of claims.
func Drop(triggers []uint64) []byte {
	e := begin(kindDrop)
	encodeList(e, triggers, e.Fixed64)
	return e.B
}

// Retire returns the command that stops the mails to the source of a merge.
func Retire(id string) []byte {
	e := begin(kindRetire)
	e.Bytes([]byte(id))
	return e.B
}

// Inherit returns the command that gives the target of a merge the mails of its source.
func Inherit(id string, past Past) []byte {
	e := begin(kindInherit)
	e.Bytes([]byte(id))
	encodeList(e, past, func(p PastMails) {
		e.Uint(p.Trigger)
		e.Bytes([]byte(p.Channel))
		e.Int(p.Keep)
		encodeList(e, p.Mails, e.Fixed64)
	})
	return e.B
}

// InheritEvents returns the command that has some events wait for the target of a merge.
func InheritEvents(id string, trigger uint64, events []Transition) []byte {
	e := begin(kindInheritEvents)
	e.Bytes([]byte(id))
	e.Uint(trigger)
	encodeList(e, events, func(t Transition) { encodeTransition(e, &t) })
	return e.B
}

// InheritTransition is InheritEvents for a segment.
func InheritTransition(id string, trigger uint64, t *Transition, target TargetState) []byte {
	e := begin(kindInheritTransition)
	e.Bytes([]byte(id))
	e.Uint(trigger)
	encodeTransition(e, t)
	e.Bool(target.Holds)
	e.Bool(target.HasUnread)
	return e.B
}

// Finish returns the command that marks a member as past the last step of a flow, unless the shard knows better.
func Finish(id string, trigger uint64) []byte {
	e := begin(kindFinish)
	e.Bytes([]byte(id))
	e.Uint(trigger)
	return e.B
}

// Encode returns the departure as a command.
func (d *Departure) Encode() []byte {
	e := begin(kindLeave)
	e.Uint(d.Trigger)
	e.Bytes([]byte(d.Contact))
	e.Bool(d.All)
	encodeList(e, d.Serials, e.Fixed64)
	encodeArrivals(e, d.Unread)
	return e.B
}

func decodeDeparture(d *section.Decoder) *Departure {
	return &Departure{Trigger: d.Uint(), Contact: decodeText(d), All: d.Bool(), Serials: decodeNumbers(d), Unread: decodeArrivals(d)}
}

func decodePast(d *section.Decoder) Past {
	return decodeList(d, func() PastMails { return PastMails{d.Uint(), decodeText(d), d.Int(), decodeNumbers(d)} })
}

// Encode returns the step as a command.
func (s *Step) Encode() []byte {
	e := begin(kindStep)
	e.Uint(s.Trigger)
	e.Fixed64(s.Sender)
	e.Uint(s.Number)
	e.Int(s.ChannelKeep)
	e.Bool(s.Open != nil)
	if s.Open != nil {
		encodeJSON(e, s.Open)
	}
	encodeKeys(e, s.Settled)
	e.Byte(byte(s.Outcome))
	e.Bool(s.SetsParked)
	encodeKeys(e, s.Parked)
	encodeArrivals(e, s.Arrivals)
	e.Uint(s.Page)
	encodeKeys(e, s.Retry)
	e.Uint(uint64(s.Take))
	// Without the last seven parts, the bytes are those of the oldest logs.
	hasAddresses := !s.Addresses.isEmpty() || len(s.StepKeeps) > 0
	hasVerdicts := len(s.Verdicts) > 0 || hasAddresses
	hasBarred := len(s.Barred) > 0 || hasVerdicts
	ofEvents := s.Early || len(s.Unmet)+len(s.Missing)+len(s.Values) > 0 || hasBarred
	if len(s.Overtaken) > 0 || ofEvents {
		encodeKeys(e, s.Overtaken)
	}
	if ofEvents {
		e.Bool(s.Early)
		encodeKeys(e, s.Unmet)
		encodeKeys(e, s.Missing)
	}
	if len(s.Values) > 0 || hasBarred {
		encodeList(e, s.Values, func(values string) { e.Bytes([]byte(values)) })
	}
	if hasBarred {
		encodeBarred(e, s.Barred)
	}
	if hasVerdicts {
		encodeBarred(e, s.Verdicts)
	}
	if hasAddresses {
		s.Addresses.encode(e)
	}
	if len(s.StepKeeps) > 0 {
		encodeList(e, s.StepKeeps, e.Int)
	}
	return e.B
}

func decodeStep(d *section.Decoder) (*Step, error) {
	s := &Step{Trigger: d.Uint(), Sender: d.Fixed64(), Number: d.Uint(), ChannelKeep: d.Int()}
	if d.Bool() {
		if err := decodeJSON(d, &s.Open); err != nil {
			return nil, err
		}
	}
	s.Settled = decodeKeys(d)
	s.Outcome = Outcome(d.Byte())
	s.SetsParked = d.Bool()
	s.Parked = decodeKeys(d)
	s.Arrivals = decodeArrivals(d)
	s.Page = d.Uint()
	s.Retry = decodeKeys(d)
	s.Take = d.Count(math.MaxInt32)
	if d.Left() > 0 {
		s.Overtaken = decodeKeys(d)
	}
	if d.Left() > 0 {
		s.Early = d.Bool()
		s.Unmet = decodeKeys(d)
		s.Missing = decodeKeys(d)
	}
	if d.Left() > 0 {
		s.Values = decodeList(d, func() string { return decodeText(d) })
	}
	if d.Left() > 0 {
		s.Barred = decodeBarred(d)
	}
	if d.Left() > 0 {
		s.Verdicts = decodeBarred(d)
	}
	if d.Left() > 0 {
		s.Addresses = decodeAddresses(d)
	}
	if d.Left() > 0 {
		s.StepKeeps = decodeList(d, d.Int)
	}
	return s, d.Err()
}

func encodeBarred(e *section.Encoder, all []Barred) {
	encodeList(e, all, func(b Barred) {
		e.B = append(e.B, b.Key[:]...)
		e.Byte(byte(b.Reason))
	})
}

func decodeBarred(d *section.Decoder) []Barred {
	return decodeList(d, func() Barred { return Barred{decodeKey(d), decodeReason(d)} })
}

func encodeArrivals(e *section.Encoder, arrivals []Arrival) {
	encodeList(e, arrivals, func(a Arrival) {
		encodeTransition(e, &a.Transition)
		e.Byte(byte(a.Kind))
	})
}

func decodeArrivals(d *section.Decoder) []Arrival {
	return decodeList(d, func() Arrival { return Arrival{Transition: decodeTransition(d), Kind: ArrivalKind(d.Byte())} })
}

func encodeTransition(e *section.Encoder, t *Transition) {
	e.B = append(e.B, t.Key[:]...)
	e.Bytes([]byte(t.Contact))
	e.Uint(uint64(t.Row))
	e.Uint(t.Number)
	e.Int(t.At)
	e.Int(t.At - t.Due)
	e.Byte(byte(t.Cause))
	e.Bool(t.Entered)
	switch {
	case t.Event != "":
		e.Byte(sortEvent + sorts*t.Step)
		e.Bytes([]byte(t.Event))
	case t.Initial:
		e.Byte(sortListed + sorts*t.Step)
	default:
		e.Byte(sortPlain + sorts*t.Step)
	}
}

func decodeTransition(d *section.Decoder) Transition {
	t := Transition{Key: decodeKey(d), Contact: decodeText(d), Row: d.Uint32(), Number: d.Uint(), At: d.Int()}
	t.Due = t.At - d.Int()
	t.Cause = transition.Cause(d.Byte())
	t.Entered = d.Bool()
	last := d.Count(sortEvent + sorts*maxLaterSteps)
	t.Step = uint8(last / sorts)
	switch last % sorts {
	case sortEvent:
		t.Event = decodeText(d)
	case sortListed:
		t.Initial = true
	}
	return t
}

func encodeList[T any](e *section.Encoder, list []T, one func(T)) {
	e.Uint(uint64(len(list)))
	for _, x := range list {
		one(x)
	}
}

// decodeList reads a count and so many elements. Each must take a byte or more, so that the input bounds the count.
func decodeList[T any](d *section.Decoder, one func() T) (list []T) {
	for n := d.Count(d.Left()); n > 0 && d.Err() == nil; n-- {
		list = append(list, one())
	}
	return list
}

func encodeKeys(e *section.Encoder, keys []Key) {
	encodeList(e, keys, func(k Key) { e.B = append(e.B, k[:]...) })
}

func decodeKey(d *section.Decoder) (k Key) {
	copy(k[:], d.Raw(len(k)))
	return k
}

func decodeKeys(d *section.Decoder) []Key {
	return decodeList(d, func() Key { return decodeKey(d) })
}

func decodeNumbers(d *section.Decoder) []uint64 { return decodeList(d, d.Fixed64) }

func decodeText(d *section.Decoder) string { return string(d.Bytes(math.MaxInt32)) }

func encodeJSON(e *section.Encoder, v any) {
	text, _ := json.Marshal(v) // numbers and strings cannot fail
	e.Bytes(text)
}

// decodeJSON treats an unknown field as one of a later version, and fails: ignoring a guard would send what it holds back.
func decodeJSON(d *section.Decoder, v any) error {
	text := d.Bytes(math.MaxInt32)
	if d.Err() != nil {
		return d.Err()
	}
	reader := json.NewDecoder(bytes.NewReader(text))
	reader.DisallowUnknownFields()
	if err := reader.Decode(v); err != nil {
		return fmt.Errorf("%w: the guards of a trigger: %w", command.ErrVersion, err)
	}
	return nil
}
