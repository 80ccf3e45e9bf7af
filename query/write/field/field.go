// Package field owns the description of a field of rows. It is apart from package write so that a client can send one without
// linking the binder.
package field

import "github.com/musterdb/muster/storage/schema"

// Field is an attribute or a property that rows bring, with the narrowest type that holds their values. A field of
// nulls alone has the type NULL, which makes nothing. Form is how they are written, as far as that is worth remembering.
type Field struct {
	Name string
	Type schema.Type
	Form schema.Form `json:",omitzero"`
	// Personal says that a new attribute is computed from personal values.
	Personal bool `json:",omitempty"`
	// Codes says that the values are digits with leading zeros, as postcodes are. Only these turn an inferred INT into a TEXT.
	Codes bool `json:",omitempty"`
	// Declared says that the user has asked for the type. A column of a look-up, which no statement alters, then widens to it.
	Declared bool `json:",omitempty"`
}
