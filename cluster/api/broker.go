package api

import (
	"errors"
	"slices"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/transport/broker"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/write"
)

// This file checks the Kafka options of sources and triggers. No message here repeats a password.

// checkTopic refuses a URL or options with which no topic can be reached. given and settings only locate the error in the statement.
func (x *execution) checkTopic(url string, options, secrets map[string]string, given ast.Expr, settings []ast.Setting) error {
	topic, err := broker.NewTopic(url, options, secrets)
	if err == nil {
		err = topic.Check(x.node.AddressGuard())
	}
	if err == nil {
		_, err = broker.NewRegistry(options, secrets, x.node.AddressGuard())
	}
	if err == nil {
		return nil
	}
	refused := diag.New(diag.Invalid, given.Span(), "%v", err)
	if wrong, ok := errors.AsType[*broker.OptionError](err); ok {
		if i := slices.IndexFunc(settings, func(s ast.Setting) bool { return s.Name.Name == wrong.Option }); i >= 0 {
			refused.Span = settings[i].Name.At
		}
		refused.Hint = wrong.Hint
	}
	return refused
}

// bindTopic checks where a trigger produces to, and puts the options of the brokers into its definition.
func (x *execution) bindTopic(stmt *ast.CreateTrigger, d *catalog.TriggerDefinition, opt bind.Options) error {
	if stmt.Secret != nil || len(stmt.Headers) > 0 {
		return diag.New(diag.Invalid, stmt.URL.Span(), "a trigger that produces has neither a secret nor headers").
			WithHint("it logs in with the options sasl, user and password")
	}
	settings, err := write.Settings(stmt, stmt.Settings, ast.BrokerOptions, nil, opt)
	if err != nil {
		return err
	}
	d.Options = map[string]string{}
	d.Secrets = map[string]string{}
	for _, s := range settings {
		// The password is kept apart from the options, which SHOW prints.
		if s.Name == "password" {
			d.Secrets[s.Name] = s.Values[0]
		} else {
			d.Options[s.Name] = s.Values[0]
		}
	}
	return x.checkTopic(d.URL, d.Options, d.Secrets, stmt.URL, stmt.Settings)
}
