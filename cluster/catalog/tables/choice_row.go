package tables

import (
	"encoding/base64"
	"slices"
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

// The flags of a choice. Its first byte has the first two, above its kind and medium. The others follow a stay of 0.
const (
	isRepeat    = 1 << 6
	stayFollows = 1 << 7
	isAdopted   = 1 << 8
	isPostdated = 1 << 9
	isRecorded  = 1 << 10
	isFolded    = 1 << 11
	isUndated   = 1 << 12
	isTombstone = 1 << 13
)

func (c Choice) flags() (flags uint16) {
	if c.IsRepeat {
		flags |= isRepeat
	}
	if c.IsAdopted {
		flags |= isAdopted
	}
	if c.Postdated != 0 {
		flags |= isPostdated
	}
	if c.Recorded != 0 {
		flags |= isRecorded
	}
	if c.FoldedSince != 0 {
		flags |= isFolded
	}
	if c.IsUndated {
		flags |= isUndated
	}
	if c.IsTombstone {
		flags |= isTombstone
	}
	if c.Stay != 0 || flags>>8 != 0 {
		flags |= stayFollows
	}
	return flags
}

// encodeHead writes all that precedes the time.
func (c Choice) encodeHead(e *section.Encoder) {
	flags := c.flags()
	e.Byte(byte(c.Kind) | byte(c.Medium)<<4 | byte(flags))
	if more := byte(flags >> 8); more != 0 {
		e.Uint(0)
		e.Byte(more)
	}
	if flags&stayFollows != 0 {
		e.Uint(uint64(c.Stay))
	}
	if flags&isPostdated != 0 {
		e.Uint(uint64(c.Postdated))
	}
	if flags&isRecorded != 0 {
		e.Uint(uint64(c.Recorded))
	}
	if flags&isFolded != 0 {
		e.Uint(uint64(c.FoldedSince))
	}
}

func decodeHead(d *section.Decoder) Choice {
	head := uint16(d.Byte())
	c := Choice{Kind: ChoiceKind(head & 15), Medium: scalar.Medium(head >> 4 & 3)}
	if head&stayFollows != 0 {
		c.Stay = int64(d.Uint())
		if c.Stay == 0 {
			head |= uint16(d.Byte()) << 8
			c.Stay = int64(d.Uint())
		}
	}
	if head&isPostdated != 0 {
		c.Postdated = int64(d.Uint())
	}
	if head&isRecorded != 0 {
		c.Recorded = int64(d.Uint())
	}
	if head&isFolded != 0 {
		c.FoldedSince = int64(d.Uint())
	}
	c.IsUndated = head&isUndated != 0
	c.IsTombstone = head&isTombstone != 0
	c.IsRepeat = head&isRepeat != 0
	c.IsAdopted = head&isAdopted != 0
	return c
}

// Encode returns the choices as a text of letters, digits, - and _.
func (cs Choices) Encode() string {
	const usualBytes = 64 // of one choice
	e := section.Encoder{B: make([]byte, 0, usualBytes*len(cs.All))}
	for _, c := range cs.Stored() {
		c.encodeHead(&e)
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
func DecodeChoices(encoded string) (_ []Choice, ok bool) {
	// Most rows fit on the stack, and then cost one allocation of their exact size.
	all := make([]Choice, 0, 8)
	bytes, err := base64.RawURLEncoding.DecodeString(encoded)
	d := section.NewDecoder(bytes)
	for d.Left() > 0 && d.Err() == nil {
		c := decodeHead(d)
		c.Time = int64(d.Uint())
		c.Person = -int64(d.Uint())
		c.Address = int64(d.Uint())
		c.Reason = string(d.Bytes(MaxChoiceText))
		c.Origin = string(d.Bytes(MaxChoiceText))
		c.Topic = string(d.Bytes(MaxChoiceText))
		if c.Kind == 0 || c.Kind >= endOfKinds || c.Medium > scalar.Phone || c.Person > 0 || min(c.Address, c.Stay, c.Postdated, c.Recorded, c.FoldedSince) < 0 {
			return nil, false
		}
		all = append(all, c)
	}
	return append([]Choice(nil), all...), err == nil && d.Err() == nil && len(all) > 0
}

// Row returns the row of some choices, of which there is at least one.
func (cs Choices) Row(key int64) Row {
	return refusalRow(key, cs.refusesAnywhere(), encodedMark+cs.Encode(), cs.Stored()[0].Time)
}

// ErasureRow returns the change that takes a person out of the row with a key.
func ErasureRow(key, person int64) Row {
	return Choices{All: []Choice{{Kind: Erasure, Person: person}}}.Row(key)
}

// RetractionRow returns the change that takes one refusal out of the row with a key.
func RetractionRow(key int64, refusal Choice) Row {
	refusal.Kind = Retraction
	return Choices{All: []Choice{refusal}}.Row(key)
}

func refusalRow(key int64, refused bool, text string, time int64) Row {
	cells := refusalCells(refused, text, time)
	return Row{Key: strconv.FormatInt(key, 10), Cells: cells[:]}
}

func refusalCells(refused bool, text string, time int64) [3]Cell {
	stands := schema.Value{Kind: schema.KindBool}
	if refused {
		stands.I = 1
	}
	return [...]Cell{
		{Column: schema.RefusedColumn, Value: stands},
		{Column: schema.RefusalReasonColumn, Value: schema.Value{Kind: schema.KindText, S: text}},
		{Column: schema.RefusalTimeColumn, Value: schema.Value{Kind: schema.KindTimestamp, I: time}},
	}
}

// storedChoices is a row as it was read.
type storedChoices struct {
	Choices
	isPlain bool // it has the form from before data format 16
}

func readChoices(key int64, column func(int) schema.Value) storedChoices {
	text := column(schema.RefusalReasonColumn).S
	if encoded, isVerdict := strings.CutPrefix(text, verdictMark); isVerdict && column(schema.RefusalTimeColumn).I == 0 {
		return storedChoices{Choices: Choices{OfPerson: key < 0, All: decodeVerdict(encoded)}}
	}
	if encoded, isMarked := strings.CutPrefix(text, encodedMark); isMarked {
		if all, ok := DecodeChoices(encoded); ok {
			row := Choices{OfPerson: key < 0, All: all}
			if i := slices.IndexFunc(all, func(c Choice) bool { return c.IsTombstone }); i >= 0 {
				row.All, row.TakenBack = all[:i:i], all[i:]
			}
			return storedChoices{Choices: row}
		}
	}
	c := Choice{Kind: Subscribe, Reason: text, Origin: UnknownOrigin, Time: column(schema.RefusalTimeColumn).I}
	if column(schema.RefusedColumn).I != 0 {
		c.Kind = KindOfRefusal(text)
	}
	return storedChoices{Choices{All: []Choice{c}}, true}
}
