package preset

import "encoding/json"

// Message is what a record of a provider says about one person.
type Message struct {
	Person
	Test bool // it is about an order or a payment that moves no real money
	Rows []Row
	// Profile has the fields of a row for the contacts. A provider sends all of them whenever anything about a customer changes.
	Profile []ProfileField

	// Entity is the order, checkout, charge or subscription that the rows belong to, if any.
	Entity Entity
	// Version orders the messages about an entity or a customer. It is about when the message was made, in ms; 0 if that is unknown.
	Version int64
	// Subversion orders the messages about an entity that have the same Version.
	Subversion int64
	// Step orders those that have the same Subversion too. It is zero if the provider does not say what was before.
	Step Step
	// Aspect names what the message reports of its entity, if later messages do not repeat that. It has a version of its own.
	Aspect string
	// OnlyOfEntity says that this kind of record never names a person.
	OnlyOfEntity bool

	// Refusal is the row for all other contacts with the address, if the message says that it must get no more mail.
	Refusal *Row
	// IsBounce says that the refusal is the fate of one mail, and is for the others only if it is not known whose that was.
	IsBounce bool
	// Choices are what the message says about mailing the person.
	Choices []Choice
	// Audience is the mailing list in which the person has changed their address.
	Audience string
	// Notice is what an operator must do, since a webhook may not. The record is parked under its contact with this reason.
	Notice string
	// MergedIntoPrevious says that the provider has merged this customer into that of the message before.
	MergedIntoPrevious bool
}

// Person is how a message names its contact. Each text may be empty.
type Person struct {
	Customer    string // the provider's id
	Contact     string // the value of KeyContact: an id from the metadata, or else Customer
	Email       string
	FormerEmail string // what the message has changed Email from
	// Incidental says that Contact and Email are those of one payment, and need not be the customer's own.
	Incidental bool
	// OmitsEmail says that this kind of record has no address, even if the customer has one.
	OmitsEmail bool
}

// Entity is something that a provider reports again whenever it changes. It belongs to one contact at a time.
type Entity struct {
	Target int    // the index of its main target
	ID     string // empty if there is none
}

// Step is a change of an object. It is stored as JSON.
type Step struct {
	ID   uint64 `json:"id,omitempty"` // a hash of the provider's id of the change; 0 if it has none
	From uint64 `json:"from"`         // a hash of the object's values before
	To   uint64 `json:"to"`           // and after
	// Row is the JSON of the row that it writes. Programs before data format 19 did not store it.
	Row string `json:"row,omitempty"`
}

// Row is one record for a target.
type Row struct {
	Target int    // its index
	JSON   []byte // an object without nesting
	Time   int64  // when it happened, ms; 0 if the provider does not say
	// Void says that this event did not happen after all.
	Void bool
	// RecursAfter is the beginning of an aspect. Once such a one was reported, a row with this id and another time is another event.
	RecursAfter string
}

// Heading returns the record from which a source computes the contact and its WHERE.
func (p *Preset) Heading(m *Message) []byte {
	if !p.HasCustomers() {
		return m.Rows[0].JSON
	}
	text, _ := json.Marshal(keys{KeyContact: nullIfEmpty(m.Contact), KeyEmail: nullIfEmpty(m.Email), KeyTest: m.Test}) // cannot fail for these types
	return text
}

// The notices.
const (
	NoticeOfDeletion = "the customer was deleted at the provider, and a webhook deletes nobody; unless they were merged into another, DELETE CONTACT … NOW does"
	noticeOfErasure  = "the customer was deleted in the shop and asks to be erased, and a webhook deletes nobody; DELETE CONTACT … NOW does"
	noticeOfAccess   = "the customer asks for their data; SHOW CONTACT lists it"
)
