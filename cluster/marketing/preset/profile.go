package preset

// ProfileField is what a record says about one attribute of a customer.
type ProfileField struct {
	Name   string
	Value  string // is only compared with that of other records
	Change Change
	// IsOld says that the value has no date, and may be from long before the record, so another writer may know better.
	IsOld bool
	// GivenAt is the provider's own date of a consent, in ms, or 0.
	GivenAt int64
	// Consent is nil for other fields. Its Reason is the provider's state, which may be no answer.
	Consent *Choice
	// IsUndatedOptOut says that Consent has the time of a record that may only repeat it.
	IsUndatedOptOut bool
	// ForBilling says that the value is an address for receipts, which need not be the one at which the person is reached.
	ForBilling bool
	Former     string // what such an address was changed from, if the record says so
}

// Change says what a record itself tells about whether a field has changed.
type Change uint8

// The changes.
const (
	MayHaveChanged Change = iota
	Changed
	Unchanged
)

// profileOf returns the fields of a target that a row has, before the row is encoded.
func profileOf(target *Target, row keys) (profile []ProfileField) {
	for _, field := range target.Fields {
		if v, ok := row[field.Name].(value); ok && v.raw != absent {
			profile = append(profile, ProfileField{Name: field.Name, Value: v.text()})
		}
	}
	return profile
}
