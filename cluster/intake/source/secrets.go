package source

import (
	"slices"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/transport/broker"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
)

// No statement shows a secret, so a replacement keeps those that it does not repeat. Otherwise it would switch the check of signatures
// off. A password is kept only for the same destination, since whoever may replace a source need not know it.

// keepSecrets gives a definition the secrets of the source that it replaces, which may be nil.
func keepSecrets(stmt *ast.CreateSource, d *catalog.SourceDefinition, old *catalog.Source) error {
	isUnsigned := d.Options[optionSignature] == none
	_, hasSecret := d.Secrets[optionSecret]
	switch {
	case isUnsigned && hasSecret:
		return diag.New(diag.Invalid, stmt.Name.At, "the source has a secret, and signature = none").WithHint("leave one of the two out")
	case isUnsigned:
		delete(d.Options, optionSignature)
	}
	if old == nil || !stmt.Replace || old.Kind != d.Kind {
		return nil
	}
	isSame := func(options ...string) bool {
		return !slices.ContainsFunc(options, func(name string) bool { return d.Options[name] != old.Options[name] })
	}
	keep := func(name string) {
		if _, given := d.Secrets[name]; !given && old.Secrets[name] != "" {
			d.Secrets[name] = old.Secrets[name]
		}
	}
	if d.URL == old.URL && isSame(ast.BrokerOptions...) {
		keep(optionPassword)
	}
	if isSame(registryOptions...) {
		keep(broker.OptionRegistryPassword)
	}
	if old.Secrets[optionSecret] == "" || isUnsigned {
		return nil
	}
	signature, preset := old.Options[optionSignature], d.Options[optionPreset]
	if d.Options[optionSignature] == "" && (preset == "" || preset == signature || isSame(optionPreset)) {
		d.Options[optionSignature] = signature
	}
	if !hasSecret && !isSame(optionSignature) {
		return diag.New(diag.Invalid, stmt.Name.At, "the source checks signatures of %s, and its secret is not that of another provider", signature).
			WithHint("write secret = '…' with the new one, or signature = none to accept unsigned requests")
	}
	keep(optionSecret)
	return nil
}
