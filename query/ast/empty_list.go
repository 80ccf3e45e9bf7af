package ast

// No text has an empty list, but a parameter or a JSON tree may.

// InNothing returns what IN means without values: FALSE, even for a null.
func InNothing(x *In) Expr {
	if x.Not {
		return &Literal{Kind: LitBool, Text: "TRUE", At: x.At}
	}
	return &Literal{Kind: LitBool, Text: "FALSE", At: x.At}
}

// HasNothing returns HAS ANY, ALL or NONE of the empty set.
func HasNothing(x *Has) *Has {
	empty := &Call{Fn: Ident{Name: "set", At: x.At}, At: x.At}
	return &Has{X: x.X, Mode: x.Mode, Values: []Expr{empty}, At: x.At}
}
