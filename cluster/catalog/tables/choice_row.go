package tables

import (
	"encoding/base64"
	"strconv"
	"strings"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/section"
)

// How choices are stored in the three columns of schema.NewRefusals: whether any refusal stands, the encoded choices, and the time of the
// latest. Before data format 16 a row had a single choice, with its plain reason in the second column. Such rows are still read.

// encodedMark begins the encoded choices.
const encodedMark = "\x01"

// UpgradedKey is the row with which the record of choices marks the end of its upgrade. The keys of persons are below it.
const UpgradedKey = -1

// MaxChoiceText bounds the reason, the origin and the topic of a choice, in bytes. A full row then fits into schema.MaxTableRow.
const MaxChoiceText = 200

// The flags in the first byte of a choice, above its kind and medium.
const (
	isRepeat    = 1 << 6
	stayFollows = 1 << 7
)

// Encode returns the choices as a text of letters, digits, - and _.
func (cs Choices) Encode() string {
	var e section.Encoder
	for _, c := range cs.All {
		head := byte(c.Kind) | byte(c.Medium)<<4
		if c.IsRepeat {
			head |= isRepeat
		}
		if c.Stay == 0 {
			e.Byte(head)
		} else {
			e.Byte(head | stayFollows)
			e.Uint(uint64(c.Stay))
		}
		e.Uint(uint64(c.Time))
		e.Uint(uint64(-c.Person))
		e.Uint(uint64(c.Address))
		e.Bytes([]byte(c.Reason))
		e.Bytes([]byte(c.Origin))
		e.Bytes([]byte(c.Topic))
	}
	return base64.RawURLEncoding.EncodeToString(e.B)
}

// DecodeChoices reads what Encode has written.
func DecodeChoices(encoded string) (all []Choice, ok bool) {
	bytes, err := base64.RawURLEncoding.DecodeString(encoded)
	d := section.NewDecoder(bytes)
	for d.Left() > 0 && d.Err() == nil {
		head := d.Byte()
		c := Choice{Kind: ChoiceKind(head & 15), Medium: scalar.Medium(head >> 4 & 3), IsRepeat: head&isRepeat != 0}
		if head&stayFollows != 0 {
			c.Stay = int64(d.Uint())
		}
		c.Time = int64(d.Uint())
		c.Person = -int64(d.Uint())
		c.Address = int64(d.Uint())
		c.Reason = string(d.Bytes(MaxChoiceText))
		c.Origin = string(d.Bytes(MaxChoiceText))
		c.Topic = string(d.Bytes(MaxChoiceText))
		if c.Kind == 0 || c.Kind >= endOfKinds || c.Medium > scalar.Phone || c.Person > 0 || c.Address < 0 || c.Stay < 0 {
			return nil, false
		}
		all = append(all, c)
	}
	return all, err == nil && d.Err() == nil && len(all) > 0
}

// Row returns the row of some choices, of which there is at least one.
func (cs Choices) Row(key int64) Row {
	return refusalRow(key, len(cs.standingAnywhere()) > 0, encodedMark+cs.Encode(), cs.All[0].Time)
}

// ErasureRow returns the change that takes a person out of the row with a key.
func ErasureRow(key, person int64) Row {
	return Choices{All: []Choice{{Kind: Erasure, Person: person}}}.Row(key)
}

// RetractionRow returns the change that takes one unsubscribe or complaint out of the row with a key.
func RetractionRow(key int64, refusal Choice) Row {
	refusal.Kind = Retraction
	return Choices{All: []Choice{refusal}}.Row(key)
}

// PlainRow returns the row of an address as the data formats before 16 have it.
func (cs Choices) PlainRow(key int64) Row {
	deciding := Standing{Address: cs}.Deciding(true)
	return refusalRow(key, deciding.Refuses(), deciding.Reason, deciding.Time)
}

func refusalRow(key int64, refused bool, text string, time int64) Row {
	stands := schema.Value{Kind: schema.KindBool}
	if refused {
		stands.I = 1
	}
	return Row{Key: strconv.FormatInt(key, 10), Cells: []Cell{
		{Column: schema.RefusedColumn, Value: stands},
		{Column: schema.RefusalReasonColumn, Value: schema.Value{Kind: schema.KindText, S: text}},
		{Column: schema.RefusalTimeColumn, Value: schema.Value{Kind: schema.KindTimestamp, I: time}},
	}}
}

// storedChoices is a row as it was read.
type storedChoices struct {
	Choices
	isPlain bool // it has the form from before data format 16
}

func readChoices(key int64, column func(int) schema.Value) storedChoices {
	text := column(schema.RefusalReasonColumn).S
	if encoded, isMarked := strings.CutPrefix(text, encodedMark); isMarked {
		if all, ok := DecodeChoices(encoded); ok {
			return storedChoices{Choices: Choices{OfPerson: key < 0, All: all}}
		}
	}
	c := Choice{Kind: Subscribe, Reason: text, Origin: UnknownOrigin, Time: column(schema.RefusalTimeColumn).I}
	if column(schema.RefusedColumn).I != 0 {
		c.Kind = KindOfRefusal(text)
	}
	return storedChoices{Choices{All: []Choice{c}}, true}
}
