package plan

// Flipped returns the commutator of op: x op y is equivalent to y op.Flipped() x.
func (op CmpOp) Flipped() CmpOp {
	return [...]CmpOp{Eq: Eq, Ne: Ne, Lt: Gt, Le: Ge, Gt: Lt, Ge: Le}[op]
}

// Negated returns the negator of op: for non-null operands it is true exactly when op is false.
func (op CmpOp) Negated() CmpOp {
	return [...]CmpOp{Eq: Ne, Ne: Eq, Lt: Ge, Le: Gt, Gt: Le, Ge: Lt}[op]
}

// Holds applies the operator to the result of a three-way comparison.
func (op CmpOp) Holds(order int) bool {
	switch op {
	case Eq:
		return order == 0
	case Ne:
		return order != 0
	case Lt:
		return order < 0
	case Le:
		return order <= 0
	case Gt:
		return order > 0
	}
	return order >= 0
}
