package write

import (
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
)

// MergeContact binds MERGE CONTACT and returns the ids of the contact that goes and of the one that stays.
func MergeContact(s *ast.MergeContact, opt bind.Options) (from, into string, err error) {
	if err := bind.CheckParameters(s, opt.Params); err != nil {
		return "", "", err
	}
	b, err := constants(&schema.Schema{}, opt)
	if err != nil {
		return "", "", err
	}
	if from, err = b.contactID(s.From); err != nil {
		return "", "", err
	}
	if into, err = b.contactID(s.Into); err == nil && from == into {
		err = diag.New(diag.Invalid, s.Into.Span(), "a contact cannot be merged into itself")
	}
	return from, into, err
}
