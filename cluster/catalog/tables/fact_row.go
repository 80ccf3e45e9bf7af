package tables

import (
	"encoding/base64"
	"errors"
	"iter"
	"slices"
	"strings"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/section"
)

// The table of facts has the columns of a table of refusals, so that images, backups and their ledger treat both alike. Only the text is
// used, and its first byte tells what it is.
const (
	factsMark    = "\x02"
	progressMark = "\x03"
)

// The rows that are about no address and no person.
const (
	// progressKey has where the writer of the record stands. It holds for one base only, so no union takes it.
	progressKey = 0
	// CompletionKey has the fact of the kind Completion, as its Person.
	CompletionKey = UpgradedKey
)

// How a fact writes one of its keys.
const (
	noKey = iota
	ownKey
	keyFollows
)

func (fs Facts) appendEncoded(b []byte, key int64) []byte {
	e := section.Encoder{B: b}
	for i := range fs {
		f := &fs[i]
		e.Byte(byte(f.Kind) | byte(f.Medium)<<6)
		e.Uint(uint64(f.Traits))
		e.Uint(uint64(f.Serial))
		e.Int(f.Recorded() - f.Time)
		e.Uint(uint64(f.FoldedSince))
		keys := [...]int64{f.Person, f.Address, f.Other}
		var forms byte
		for k, other := range keys {
			if other == key {
				forms |= ownKey << (2 * k)
			} else if other != 0 {
				forms |= keyFollows << (2 * k)
			}
		}
		e.Byte(forms)
		for _, other := range keys {
			if other != key && other != 0 {
				e.Fixed64(uint64(other))
			}
		}
		for _, text := range [...]string{f.Channel, f.Reason, f.Origin, f.Topic} {
			encodeText(&e, text)
		}
	}
	return e.B
}

// usualTexts take one byte. Their order is stored, and the empty text must be first.
var usualTexts = []string{"", "unsubscribed", "subscribed", ReasonWithdrawn, ReasonBounced, ReasonComplained, ReasonDeclined, ReasonSuppressed}

func encodeText(e *section.Encoder, text string) {
	code := slices.Index(usualTexts, text)
	e.Byte(byte(code)) // 255 for any other
	if code < 0 {
		e.Bytes([]byte(text))
	}
}

func decodeText(d *section.Decoder) string {
	if code := int(d.Byte()); code < len(usualTexts) {
		return usualTexts[code]
	}
	return string(d.Bytes(MaxChoiceText))
}

var errDamagedFacts = errors.New("a row of facts cannot be read")

func decodeFacts(key int64, encoded string) (fs Facts, _ error) {
	bytes, err := base64.RawURLEncoding.DecodeString(encoded)
	d := section.NewDecoder(bytes)
	for err == nil && d.Left() > 0 && d.Err() == nil {
		head := d.Byte()
		f := Fact{Kind: ChoiceKind(head & 63), Medium: scalar.Medium(head >> 6), Traits: Traits(d.Uint()), Serial: int64(d.Uint())}
		f.Time = f.Recorded() - d.Int()
		f.FoldedSince = int64(d.Uint())
		forms := d.Byte()
		for k, other := range [...]*int64{&f.Person, &f.Address, &f.Other} {
			switch forms >> (2 * k) & 3 {
			case ownKey:
				*other = key
			case keyFollows:
				*other = int64(d.Fixed64())
			}
		}
		for _, text := range [...]*string{&f.Channel, &f.Reason, &f.Origin, &f.Topic} {
			*text = decodeText(d)
		}
		if f.Kind == 0 || f.Kind >= endOfFactKinds {
			return nil, errDamagedFacts
		}
		fs = append(fs, f)
	}
	if err != nil || d.Err() != nil {
		return nil, errDamagedFacts
	}
	return fs, nil
}

// RecordRow returns the row of a key with these facts. Without any, it removes that row.
func (fs Facts) RecordRow(key int64) RecordRow {
	if len(fs) == 0 {
		return RecordRow{Key: key}
	}
	var room, text [256]byte
	return RecordRow{key, string(base64.RawURLEncoding.AppendEncode(append(text[:0], factsMark...), fs.appendEncoded(room[:0], key)))}
}

// Row is RecordRow for ApplyWords.
func (fs Facts) Row(key int64) Row { return refusalRow(key, false, fs.RecordRow(key).text, 0) }

// ProgressRow returns the row that Progress reads.
func ProgressRow(text string) RecordRow { return RecordRow{progressKey, progressMark + text} }

func (r *Row) text() string { return r.Cells[schema.RefusalReasonColumn].Value.S }

// Facts returns those in a row of a change, or nil if it has something else.
func (r *Row) Facts() (key int64, _ Facts, _ error) {
	encoded, hasFacts := strings.CutPrefix(r.text(), factsMark)
	if !hasFacts {
		return 0, nil, nil
	}
	key = keyOfRefusals(r.Key)
	fs, err := decodeFacts(key, encoded)
	return key, fs, err
}

func (r *Rows) textOf(key int64) string { return r.cell(r.ofKey(key), schema.RefusalReasonColumn).S }

// factsIn reads the text of a row.
func factsIn(key int64, text string) Facts {
	encoded, hasFacts := strings.CutPrefix(text, factsMark)
	if !hasFacts {
		return nil
	}
	fs, _ := decodeFacts(key, encoded) // Facts.Row has made it
	return fs
}

// Facts returns those about an address or a person.
func (t *Table) Facts(key int64) Facts { return factsIn(key, t.rows().textOf(key)) }

// Progress returns the text of the last ProgressRow, or "".
func (t *Table) Progress() string {
	return strings.TrimPrefix(t.rows().textOf(progressKey), progressMark)
}

// IsComplete says whether the table of facts has all that older releases have stored.
func (t *Table) IsComplete() bool { return t.HasChoices(CompletionKey) }

// RowKeys yields the keys of the addresses and persons in a table of facts or refusals.
func (t *Table) RowKeys() iter.Seq[int64] {
	return func(yield func(int64) bool) {
		r := t.rows()
		r.all(func(e entry) bool {
			key := keyOfRefusals(r.key(e))
			return key == progressKey || key == CompletionKey || yield(key)
		})
	}
}

// addFacts is the union of a row with the stored one.
func (t *Table) addFacts(r *Row, was row, done *Done) (row, error) {
	key, added, err := r.Facts()
	if err != nil {
		return "", err
	}
	fs, isChanged := factsIn(key, t.rows().cell(entry{changed: was}, schema.RefusalReasonColumn).S), false
	for _, f := range added {
		next, changes := fs.With(key, f)
		fs, isChanged = next, isChanged || changes
	}
	if !isChanged {
		return was, nil
	}
	return t.apply(new(fs.Row(key)), len(fs) == 0, was, done)
}

// WithoutData returns some rows without the facts that a restore undoes, and the yeses among these.
func WithoutData(rows []Row) (kept []Row, yeses Facts, _ error) {
	for i := range rows {
		key, fs, err := rows[i].Facts()
		if err != nil {
			return nil, nil, err
		}
		for _, f := range fs {
			if f.Kind == Consent && f.IsData() && !f.Is(TakesBack) && f.Person == key {
				yeses = append(yeses, f)
			}
		}
		fs = slices.DeleteFunc(fs, func(f Fact) bool { return f.IsData() && !f.Is(TakesBack) })
		if len(fs) > 0 {
			kept = append(kept, fs.Row(key))
		}
	}
	return kept, yeses, nil
}
