package phrase

import "github.com/musterdb/muster/query/diag"

// NoValue is the error of a parameter, named without $, for which no value was sent.
func NoValue(at diag.Span, name string) *diag.Error {
	return diag.New(diag.Name, at, "there is no value for the parameter $%s", Short(name)).WithHint("send it with the statement")
}
