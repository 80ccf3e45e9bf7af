// Package preset translates the webhooks of mail providers, shops and payment services into flat records with fixed keys. It applies no
// mapping and writes nothing (cluster/intake/source).
//
// A [Preset] declares its targets: the event types, objects and attributes that it writes, with their columns. [Preset.Translate] parses
// one record of the provider, and returns messages with rows for these targets. There are three outcomes: messages; none, for a kind
// of record that the preset does not store; or an error, with which the record is parked (kept as a dead letter).
//
// Invariants:
//
//   - The id of an event is derived from the provider's own ids. So a retry, or another webhook about the same fact, has the same id.
//   - A value that the provider has left out is left out of the row, and does not clear an attribute. An explicit null is passed on.
//   - The rows of a record are at most a fixed multiple of its size.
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
	// Envelope is the value of the source's option envelope that the provider needs, or empty.
	Envelope string
	// Headers are the HTTP headers that the preset reads, in lower case. It expects them in the record's member _record.
	Headers []string
	// HasMetadata says whether senders can attach values of their own, of which one may be the contact's id.
	HasMetadata bool
	// NeedsEarlier says that some records name only a customer or an entity, whose contact an earlier record has named.
	NeedsEarlier bool
	// PostsForms says that a request has one record as a form, and no JSON.
	PostsForms bool
	// ReportsMoves says that a mail provider reports the change of an address, as a message with FormerEmail and no rows.
	ReportsMoves bool
	// HasAudiences says that its topics are whole mailing lists, and that it knows no opt-in beyond them.
	HasAudiences bool
	// StaffResubscribe says that an event of the kind resubscribed need not be the recipient's doing.
	StaffResubscribe bool
	// Consents are those that the provider keeps for its customers.
	Consents []Consent

	translate func(t *translation, record value) error
}

// HasCustomers says whether the provider has its own ids of people, as a shop has and a mail provider has not.
func (p *Preset) HasCustomers() bool { return p.Customers() != nil }

// Customers returns the target for the contacts, or nil.
func (p *Preset) Customers() *Target {
	if i := slices.IndexFunc(p.Targets, func(t Target) bool { return t.Kind == Contacts }); i >= 0 {
		return &p.Targets[i]
	}
	return nil
}

// Consent names two fields of a customer. State may be Subscribed, Unsubscribed, or a word that is no choice.
type Consent struct{ Address, State string }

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
	Name   string // for events, a suffix to the name of the source's own target; else the full name
	Fields []Field
	// Optional says that a strict base need not have it. A source that was made without it skips its rows.
	Optional bool

	// EntityKey is the field with the id of the entity that an event belongs to. The targets with the same one make up that entity.
	EntityKey string
	Coverage  Coverage
	// LineKey is the field that tells the events of one entity apart, if they were loaded without the provider's ids.
	LineKey string
	// KeepsTime says that the time of a row is that of its message, so a correction does not change it.
	KeepsTime bool

	// Meaning is that of the events, unless their type declares a role.
	Meaning schema.Meaning
	// IsPayment says that they may repeat the money of orders.
	IsPayment bool
}

// Coverage says how much of an entity's events in a target a message has, if it has any.
type Coverage uint8

// The coverages.
const (
	Some    Coverage = iota
	SoFar            // all up to now; none is ever taken back
	Exactly          // all; one that it lacks is gone
	TheOnly          // the entity has just one
)

// Field is a property or an attribute.
type Field struct {
	Name string
	Type schema.Type
	// Optional says that a base need not have it, since sources were made before the preset wrote it.
	Optional bool
	// OnlyListed says that a customer's field is written only where the source's list reads it.
	OnlyListed bool
}

// NameBeside returns the target's full name in a source that was created with INTO own.
func (t *Target) NameBeside(own string) string {
	if t.Kind == Events {
		return own + t.Name
	}
	return t.Name
}

// The keys by which a source's list names the contact. Beside their fields, events have time and event_id, and objects have id.
const (
	KeyContact = "contact"
	KeyEmail   = "email"
)

// KeyTest is true in the records of test orders and payments.
const KeyTest = "test"

var optionalTest = []Field{{Name: KeyTest, Type: boolType, Optional: true}}

var (
	textType    = schema.Type{Kind: schema.KindText}
	boolType    = schema.Type{Kind: schema.KindBool}
	intType     = schema.Type{Kind: schema.KindInt}
	moneyType   = schema.Type{Kind: schema.KindDecimal, Scale: 2}
	instantType = schema.Type{Kind: schema.KindTimestamp}
)

func fields(t schema.Type, names ...string) (all []Field) {
	for _, name := range names {
		all = append(all, Field{Name: name, Type: t})
	}
	return all
}

var presets = map[string]*Preset{
	"sendgrid":  {Targets: mailTargets, HasMetadata: true, translate: sendGrid},
	"mailgun":   {Targets: mailTargets, HasMetadata: true, translate: mailgun},
	"postmark":  {Targets: mailTargets, HasMetadata: true, StaffResubscribe: true, translate: postmark},
	"ses":       {Targets: mailTargets, HasMetadata: true, translate: ses, Envelope: "sns"},
	"mailchimp": {Targets: mailTargets, PostsForms: true, ReportsMoves: true, HasAudiences: true, translate: mailchimp},
	"shopify":   {Targets: shopifyTargets, translate: shopify, Consents: []Consent{shopifyEmail, shopifySMS}, Headers: []string{shopifyTopic, shopifyTriggeredAt}},
	"stripe":    {Targets: stripeTargets, HasMetadata: true, NeedsEarlier: true, translate: stripe},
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

// Limits of one record of a provider.
const (
	MaxRecordBytes = 2 << 20
	// The rows of a record may take freeRowBytes plus maxGrowth times its size. Each row repeats values of the record.
	freeRowBytes = 2 << 10
	maxGrowth    = 8
)

// Translate returns the messages of a provider's record. It returns none for a kind of record that the preset does not store. The
// error says why the record is to be parked.
func (p *Preset) Translate(record []byte, opt Options) ([]*Message, error) {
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
	return t.messages, nil
}

// translation collects the messages of one record.
type translation struct {
	Options
	messages  []*Message
	bytesLeft int
}

// keys is a row under construction. add writes nil, an empty text and a zero time as null, and leaves out a value that is absent in the
// provider's record.
type keys map[string]any

// begin starts the message that the following rows belong to.
func (t *translation) begin(m Message) *Message {
	t.messages = append(t.messages, &m)
	return &m
}

// add adds a row to the last message. The result is valid until the next row is added.
func (t *translation) add(target int, at time.Time, row keys) *Row {
	m := t.messages[len(t.messages)-1]
	m.Rows = append(m.Rows, t.encode(target, at, row))
	return &m.Rows[len(m.Rows)-1]
}

func (t *translation) encode(target int, at time.Time, row keys) Row {
	if t.bytesLeft < 0 {
		return Row{}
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
	text, _ := json.Marshal(row) // cannot fail for these types
	t.bytesLeft -= len(text)
	return Row{Target: target, JSON: text, Time: milliseconds(at)}
}

// milliseconds returns 0 for the zero time.
func milliseconds(at time.Time) int64 {
	if at.IsZero() {
		return 0
	}
	return at.UnixMilli()
}

// addEvent adds an event. Its deduplication id is the given texts, joined.
func (t *translation) addEvent(target int, at time.Time, row keys, id ...string) *Row {
	row["time"] = at
	row["event_id"] = strings.Join(id, "/")
	return t.add(target, at, row)
}

func nullIfEmpty(text string) any {
	if text == "" {
		return nil
	}
	return text
}

// notOf returns the error for a record that lacks a key which the provider always sends. The source may have the wrong preset.
func notOf(provider, key string) error {
	return fmt.Errorf("the record has no %s, so it is none of %s", key, provider)
}

func boughtFor(amount string) schema.Meaning {
	return schema.Meaning{Role: string(schema.RoleBought), AmountBy: amount, IgnoreIf: KeyTest}
}
