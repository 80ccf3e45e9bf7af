package source

import (
	"slices"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/marketing/preset"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
)

// A shop's opt-out is copied to the other contacts at its address, which is right for a duplicate and wrong for a housemate. The record
// does not say which they are, so the option copy_opt_outs decides.

func reportsConsents(d *catalog.SourceDefinition) bool {
	p := preset.Named(d.Options[optionPreset])
	return p != nil && len(p.Consents) > 0
}

// checkCopyOptOuts validates the option. It takes the default out of d, so that a definition has the option only if it differs.
func checkCopyOptOuts(stmt *ast.CreateSource, d *catalog.SourceDefinition) error {
	value, given := d.Options[optionCopyOptOuts]
	if given && !reportsConsents(d) {
		return diag.New(diag.Invalid, stmt.Name.At, "copy_opt_outs is for the preset shopify, which writes its customers' consents").WithHint("leave the option out")
	}
	if value == "false" && d.Options[optionChannel] != "" {
		return diag.New(diag.Invalid, stmt.Name.At, "with both channel and copy_opt_outs = false, another channel could mail an address that has opted out").
			WithHint("leave channel out, so that every channel gets the opt-outs, or write copy_opt_outs = true")
	}
	if value == "true" {
		delete(d.Options, optionCopyOptOuts)
	}
	return nil
}

// UndeclaredCopies warns of the copies if a statement does not mention the option. Otherwise it returns nil.
func UndeclaredCopies(stmt *ast.CreateSource, d *catalog.SourceDefinition) *diag.Warning {
	isDeclared := slices.ContainsFunc(stmt.Settings, func(s ast.Setting) bool { return s.Name.Name == optionCopyOptOuts })
	if isDeclared || !reportsConsents(d) {
		return nil
	}
	return &diag.Warning{
		Msg:  "a customer's opt-out will unsubscribe every contact with that address, and they stay so at a new address",
		Hint: "if all your mail goes by a channel or by REACHABLE BY, add copy_opt_outs = false to block them only while they share it, or else copy_opt_outs = true",
	}
}

// leavesOthersToChannel says whether a known customer's opt-out is not copied. That needs a channel which sends to such
// addresses, since otherwise only the copies keep mail from the address.
func (w *presetWrite) leavesOthersToChannel() bool {
	if w.src.Options[optionCopyOptOuts] != "false" {
		return false
	}
	written := w.attributes(w.sch)
	return slices.ContainsFunc(w.sch.Channels, func(ch schema.Segment) bool {
		j := joining{src: w.src, ch: &ch, sch: w.sch, written: written}
		return j.writesAny(j.addressAttributes(), preset.KeyEmail)
	})
}
