package source

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/cluster/intake/finder"
	"github.com/musterdb/muster/cluster/marketing/identity"
	"github.com/musterdb/muster/cluster/marketing/preset"
	"github.com/musterdb/muster/cluster/marketing/systembase"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// A provider repeats a customer's whole profile in each record. Only a field that has changed at the provider is written, or the old
// value would undo what another writer has changed since. The record of identities keeps a hash of each field for that:
//
//  1. A new value is noted as pending, by compare-and-swap, so that concurrent requests agree on what has changed.
//  2. Every message that has a pending value writes it. So a request that fails, or a row that is parked, loses no change.
//  3. Once a row with the value is written, the value is confirmed.

// knownField is the newest value that a provider has sent for a field. It is stored as JSON.
type knownField struct {
	Hash    uint64 `json:"h"`
	Since   int64  `json:"s,omitempty"` // the version of the message that brought the value; 0 if that came before all known messages
	Seen    int64  `json:"v"`           // the version of the newest message
	Pending bool   `json:"p,omitempty"`
	Former  uint64 `json:"f,omitempty"` // while it is pending, the hash of the value that it replaces

	// These are for consents (preset_answer.go).
	State           string `json:"c,omitempty"`
	Answer          string `json:"a,omitempty"` // the latest state that was one, until a state that is none has been written
	MayBeWithheld   bool   `json:"w,omitempty"` // it is the first value, and was old in every message so far
	IsUndatedOptOut bool   `json:"u,omitempty"` // some message has brought it as one
	FormerSeen      int64  `json:"e,omitempty"` // the version of the newest message with an earlier value
	RefusedAt       int64  `json:"r,omitempty"` // the provider's date of the latest opt-out that had one, ms
}

// knownProfile has the fields by their names.
type knownProfile map[string]knownField

// profileReport is the profile in one message.
type profileReport struct {
	msg     *providerMessage
	fields  []preset.ProfileField
	version int64
	known   knownProfile        // after all messages of the request
	lifted  []customerAttribute // see liftedAttributes
}

func hashOfField(name, value string) uint64 {
	if name == preset.KeyEmail {
		value = finder.Folded(value)
	}
	return xxh3.HashString(value)
}

// note adds what the report says to a profile. It is idempotent.
func (r *profileReport) note(profile knownProfile) {
	for _, field := range r.fields {
		known, isKnown := profile[field.Name]
		hash := hashOfField(field.Name, field.Value)
		switch {
		case r.version < known.Seen:
			continue
		case r.version == known.Since && hash != known.Hash:
			// Their order is unknown, and requests must not undo each other's notes. No value matches, so the next message decides.
			known.Hash = 0
		case !isKnown && field.Change == preset.Unchanged:
			known.Hash = hash
		case hash != known.Hash:
			earlier := known
			known = knownField{Hash: hash, Since: r.version, Pending: true, Former: cmp.Or(earlier.Former, earlier.Hash)}
			if field.Consent != nil {
				known.Answer, known.FormerSeen, known.RefusedAt = earlier.Answer, earlier.Seen, earlier.RefusedAt
				known.MayBeWithheld = !isKnown && field.IsOld
			}
		}
		if field.Consent != nil && hash == known.Hash {
			known.noteConsent(field, r.version)
		}
		known.Seen = r.version
		profile[field.Name] = known
	}
}

// confirm ends the pending state of the values that the report has written.
func (r *profileReport) confirm(profile knownProfile) {
	for _, field := range r.fields {
		known := profile[field.Name]
		if r.version >= known.Since && known.Hash == hashOfField(field.Name, field.Value) {
			known.Pending = false
			known.Former = 0
			known.confirmConsent(field)
			profile[field.Name] = known
		}
	}
}

// opOf says whether a field overwrites its attribute, only fills it, or is left out.
func (r *profileReport) opOf(field preset.ProfileField) change.Op {
	known := r.known[field.Name]
	isCurrent := known.Hash == hashOfField(field.Name, field.Value)
	switch {
	case !isCurrent && known.Since < r.version && r.version < known.Seen: // overtaken by a repetition, which the shard has not seen
		return change.OpSkip
	case r.isYesTakenBack(field):
		return change.OpSkip
	case field.Change == preset.Changed, isCurrent && known.Pending, isCurrent && known.MayBeWithheld && !field.IsOld && field.GivenAt == 0:
		return change.OpSet
	case field.Change != preset.Unchanged && r.version <= known.Since: // late or repeated, which the shard decides by its time
		return change.OpSet
	case isCurrent && known.Since == 0:
		return change.OpFill
	}
	return change.OpSkip
}

// repeats says whether an earlier message has written a field's value.
func (r *profileReport) repeats(field preset.ProfileField) bool {
	known := r.known[field.Name]
	return !known.Pending && known.Hash == hashOfField(field.Name, field.Value)
}

// replacesAddress says whether a billing address may take the place of the one that a contact has.
func (r *profileReport) replacesAddress(field preset.ProfileField, stored string) bool {
	ofProvider := []uint64{hashOfField(field.Name, field.Value), hashOfField(field.Name, field.Former), r.known[field.Name].Former}
	return stored == "" || slices.Contains(ofProvider, hashOfField(field.Name, stored))
}

// noteProfiles comes before the choices are stored, since it dates some of them.
func (w *presetWrite) noteProfiles(ctx context.Context) error {
	if w.src.Options[optionOrder] == orderByArrival {
		return nil
	}
	w.profiles = w.profileReports()
	if err := w.updateProfiles(ctx, w.profiles, (*profileReport).note); err != nil {
		return err
	}
	for _, r := range w.profiles {
		r.dateOptOuts()
		if len(r.msg.Choices) > 0 && !slices.Contains(w.choosing, r.msg) {
			w.choosing = append(w.choosing, r.msg)
		}
	}
	return nil
}

// keepChangedFields takes the fields that are no news out of the mapped rows.
func (w *presetWrite) keepChangedFields(ctx context.Context) error {
	if len(w.profiles) == 0 {
		return nil
	}
	stored, err := w.storedValues(ctx, w.profiles)
	if err != nil {
		return err
	}
	attributes := w.attributes(w.sch)
	byMessage := map[*providerMessage]*profileReport{}
	for _, r := range w.profiles {
		byMessage[r.msg] = r
		r.lifted = w.liftedAttributes(r, attributes)
	}
	for _, p := range w.parts {
		upsert, isContacts := p.Part.(*change.Upsert)
		for i, mapped := range p.rows {
			r := byMessage[mapped.provided.message]
			if !isContacts || r == nil {
				continue
			}
			if mapped.contact == r.msg.firstID { // a refusal also has rows for other contacts
				r.restrict(w.sch, attributes, upsert, i, stored)
				if err := w.keepLaterAnswers(ctx, r, attributes, upsert, i); err != nil {
					return err
				}
			}
			r.skipLifted(w.sch, upsert, i)
		}
	}
	return nil
}

func (w *presetWrite) profileReports() (reports []*profileReport) {
	for _, msg := range w.those(func(msg *providerMessage) bool { return msg.Customer != "" && msg.Owner != "" && len(msg.Rows) > 0 }) {
		fields := msg.Profile
		// An order that finds its customer's contact shows which address the shop has.
		if fields == nil && !msg.Incidental && w.findsByAddress() && msg.lookup.text != "" {
			fields = []preset.ProfileField{{Name: preset.KeyEmail, Value: msg.Email, Change: preset.Unchanged}}
		}
		if fields != nil && msg.Notice == "" {
			// A sender's clock must not make all later messages seem late.
			reports = append(reports, &profileReport{msg: msg, fields: fields, version: min(msg.Version, w.block.Clock)})
		}
	}
	return reports
}

// fieldOf returns the field that an attribute follows, if the report has it.
func (r *profileReport) fieldOf(a customerAttribute) (preset.ProfileField, bool) {
	if i := slices.IndexFunc(r.fields, func(f preset.ProfileField) bool { return f.Name == a.field }); i >= 0 {
		return r.fields[i], true
	}
	return preset.ProfileField{}, false
}

// restrict gives each attribute of the report's row its operation.
func (r *profileReport) restrict(sch *schema.Schema, attributes []customerAttribute, upsert *change.Upsert, row int, stored map[contactAttribute]string) {
	for _, a := range attributes {
		field, isReported := r.fieldOf(a)
		column := a.column(sch, upsert)
		if !isReported || column < 0 {
			continue
		}
		op := r.opOf(field)
		value := stored[contactAttribute{r.msg.Owner, a.name}]
		if r.mayYield(field) && r.yields(field, a.isVerbatim(sch), value, upsert.Cols[column].Op(row)) {
			op = change.OpFill
		}
		switch {
		case op == change.OpFill && upsert.Cols[column].Op(row) == change.OpSet:
			upsert.SetOp(column, row, change.OpFill)
		case op != change.OpSet, field.ForBilling && !r.replacesAddress(field, value):
			upsert.SetOp(column, row, change.OpSkip)
		}
	}
}

func (r *profileReport) skipLifted(sch *schema.Schema, upsert *change.Upsert, row int) {
	for _, a := range r.lifted {
		if column := a.column(sch, upsert); column >= 0 {
			upsert.SetOp(column, row, change.OpSkip)
		}
	}
}

type contactAttribute struct{ contact, name string }

// storedValues reads the attributes that billing addresses and consents would overwrite. A contact that is named after the customer
// has no other address than the provider's, so that is left out.
func (w *presetWrite) storedValues(ctx context.Context, reports []*profileReport) (map[contactAttribute]string, error) {
	const idsPerQuery = 1000
	owners := map[string][]schema.Value{} // by attribute
	attributes := w.attributes(w.sch)
	for _, r := range reports {
		hasComputedID := w.src.FindsBy == "" && w.options.ContactKey == "" && r.msg.Owner == r.msg.firstID
		isProvidersContact := hasComputedID || r.msg.Owner == r.msg.Customer
		for _, a := range attributes {
			field, _ := r.fieldOf(a)
			attr, _ := w.sch.Attr(a.name)
			isBillingAddress := field.ForBilling && !isProvidersContact && r.opOf(field) == change.OpSet
			mayYield := a.isVerbatim(w.sch) && r.mayYield(field)
			if attr.Type.Kind == schema.KindText && (isBillingAddress || mayYield) {
				owners[a.name] = append(owners[a.name], textValue(r.msg.Owner))
			}
		}
	}
	stored := map[contactAttribute]string{}
	for name, ids := range owners {
		for page := range slices.Chunk(ids, idsPerQuery) {
			rows, err := w.queryBase(ctx, w.sch, "SELECT id, "+quotedName(name)+" FROM contacts WHERE id IN "+systembase.Placeholders(0, len(page)), page...)
			if err != nil {
				return nil, unreadable(err) // no record is to blame
			}
			for _, values := range rows {
				stored[contactAttribute{values[0].S, name}] = values[1].S
			}
		}
	}
	return stored, nil
}

// confirmProfiles follows a write that has succeeded.
func (w *presetWrite) confirmProfiles(ctx context.Context) error {
	written := slices.DeleteFunc(w.profiles, func(r *profileReport) bool {
		confirmed := maps.Clone(r.known)
		r.confirm(confirmed)
		return maps.Equal(confirmed, r.known) || r.msg.Partial || r.msg.Profile == nil
	})
	return w.updateProfiles(ctx, written, (*profileReport).confirm)
}

// updateProfiles changes the stored profile of each report, and sets its field known.
func (w *presetWrite) updateProfiles(ctx context.Context, reports []*profileReport, update func(*profileReport, knownProfile)) error {
	if len(reports) == 0 {
		return nil
	}
	keys := make([]identity.Key, len(reports))
	for i, r := range reports {
		// All is news to a contact that the customer has moved to. A merge keeps firstID.
		keys[i] = identity.Record(w.src.Options[optionPreset]+" profile", fmt.Sprintf("%x", xxh3.HashString128(r.msg.Customer+"\x00"+r.msg.firstID).Bytes()))
	}
	entries, err := w.registry.Update(ctx, keys, func(i int, stored identity.Entry) identity.Entry {
		profile := profileIn(stored)
		update(reports[i], profile)
		if len(profile) == 0 { // it was deleted with its contact
			return stored
		}
		note, _ := json.Marshal(profile) // cannot fail for these types
		return identity.Entry{Owner: cmp.Or(stored.Owner, reports[i].msg.Owner), Note: string(note)}
	})
	for i, entry := range entries {
		reports[i].known = profileIn(entry)
	}
	return err
}

func profileIn(entry identity.Entry) knownProfile {
	profile := knownProfile{}
	_ = json.Unmarshal([]byte(entry.Note), &profile) // an unknown customer has no note
	return profile
}
