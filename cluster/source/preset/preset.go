// Package preset translates what mail providers, shops and payment services post into flat records with fixed keys. Each preset
// states the event types, objects and attributes that its records are for. It maps and writes nothing (cluster/source).
package preset

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/musterdb/muster/storage/schema"
)

// Preset is the translation for one provider.
type Preset struct {
	// Targets are what its rows go to. The first is the source's own target.
	Targets []Target
	// Envelope is the option envelope that the provider's requests need, or empty.
	Envelope string
	// Headers are those of a request that it reads, in lower case. It finds them in a record's member _record.
	Headers []string
	// HasMetadata says whether senders can attach values of their own, of which one may be the contact's id.
	HasMetadata bool

	translate func(t *translation, record value) error
}

// TargetKind says what the rows of a target are.
type TargetKind uint8

// The kinds of targets.
const (
	Events TargetKind = iota
	Objects
	Contacts
)

// Target is an event type, a type of objects or the contacts, with the names that a preset writes there.
type Target struct {
	Kind   TargetKind
	Name   string // of events: what follows the name of the source's own target
	Fields []Field
}

// Field is a property or an attribute.
type Field struct {
	Name string
	Type schema.Type
}

// NameBeside returns the name of a target of a source with INTO own.
func (t *Target) NameBeside(own string) string {
	if t.Kind == Events {
		return own + t.Name
	}
	return t.Name
}

// The keys that every row has beside the fields of its target. Events also have time and event_id, and objects id.
const (
	KeyContact = "contact"
	KeyEmail   = "email"
)

var (
	textType    = schema.Type{Kind: schema.KindText}
	boolType    = schema.Type{Kind: schema.KindBool}
	intType     = schema.Type{Kind: schema.KindInt}
	moneyType   = schema.Type{Kind: schema.KindDecimal, Scale: 2}
	instantType = schema.Type{Kind: schema.KindTimestamp}
)

func fields(t schema.Type, names ...string) (all []Field) {
	for _, name := range names {
		all = append(all, Field{name, t})
	}
	return all
}

var presets = map[string]*Preset{
	"sendgrid": {Targets: mailTargets, HasMetadata: true, translate: sendGrid},
	"mailgun":  {Targets: mailTargets, HasMetadata: true, translate: mailgun},
	"postmark": {Targets: mailTargets, HasMetadata: true, translate: postmark},
	"ses":      {Targets: mailTargets, HasMetadata: true, translate: ses, Envelope: "sns"},
	"shopify":  {Targets: shopifyTargets, translate: shopify, Headers: []string{shopifyTopic, shopifyTriggeredAt}},
	"stripe":   {Targets: stripeTargets, HasMetadata: true, translate: stripe},
}

// Named returns a preset, or nil.
func Named(name string) *Preset { return presets[name] }

// Names returns those of all presets, sorted.
func Names() []string { return slices.Sorted(maps.Keys(presets)) }

// Options say how the contact of a record is found.
type Options struct {
	ContactKey string // the key of the metadata that has its id; empty: the preset's own way
	ByEmail    bool   // the source finds contacts by KeyEmail, so a row needs no id
}

// Row is one record for a target.
type Row struct {
	Target int    // its index
	JSON   []byte // an object without nesting
	Time   int64  // when it happened, ms; 0 if the provider does not say
	// HasSendersID says that KeyContact is an id which the sender of a mail has put into its metadata.
	HasSendersID bool
}

// Limits of one record of a provider.
const (
	MaxRecordBytes = 2 << 20
	// Its rows may take this much and so many times its own size: each repeats values of the record.
	freeRowBytes = 2 << 10
	maxGrowth    = 8
)

// Translate returns the rows of a provider's record. It returns none for a kind of record that the preset does not store. The
// error says why the record is to be parked.
func (p *Preset) Translate(record []byte, opt Options) ([]Row, error) {
	if len(record) > MaxRecordBytes {
		return nil, fmt.Errorf("the record has %d bytes, and a preset reads at most %d", len(record), MaxRecordBytes)
	}
	dec := json.NewDecoder(bytes.NewReader(record))
	dec.UseNumber() // ids have more digits than a float
	var members map[string]any
	if dec.Decode(&members) != nil || members == nil {
		return nil, errors.New("the record is no JSON object")
	}
	t := &translation{Options: opt, bytesLeft: freeRowBytes + maxGrowth*len(record)}
	if err := p.translate(t, value{members}); err != nil {
		return nil, err
	}
	if t.bytesLeft < 0 {
		return nil, fmt.Errorf("the rows of the record would be more than %d times as large as it is", maxGrowth)
	}
	return t.rows, nil
}

// translation collects the rows of one record.
type translation struct {
	Options
	rows      []Row
	bytesLeft int
}

// keys are those of a row. A nil value and an empty text are null. A value that the provider has left out is left out.
type keys map[string]any

func (t *translation) add(target int, at time.Time, row keys) {
	if t.bytesLeft < 0 {
		return
	}
	for key, v := range row {
		switch v := v.(type) {
		case value:
			if v.raw == absent {
				delete(row, key)
			} else {
				row[key] = nullIfEmpty(v.text())
			}
		case string:
			row[key] = nullIfEmpty(v)
		case time.Time:
			row[key] = nullIfEmpty(formatInstant(v))
		}
	}
	text, _ := json.Marshal(row) // texts, booleans and nulls always can be
	t.bytesLeft -= len(text)
	made := Row{Target: target, JSON: text}
	if !at.IsZero() {
		made.Time = at.UnixMilli()
	}
	t.rows = append(t.rows, made)
}

// addEvent adds a row with its time, and an id that is made of some texts.
func (t *translation) addEvent(target int, at time.Time, row keys, id ...string) {
	row["time"] = at
	row["event_id"] = strings.Join(id, "/")
	t.add(target, at, row)
}

func nullIfEmpty(text string) any {
	if text == "" {
		return nil
	}
	return text
}

// notOf is the error of a record without a key that all of its provider's have. The source may have the wrong preset.
func notOf(provider, key string) error {
	return fmt.Errorf("the record has no %s, so it is none of %s", key, provider)
}
