package plan

// Flipped returns the operator that says the same with its sides exchanged.
func (op CmpOp) Flipped() CmpOp {
	return [...]CmpOp{Eq: Eq, Ne: Ne, Lt: Gt, Le: Ge, Gt: Lt, Ge: Le}[op]
}

// Negated returns the operator that holds of known values where op does not.
func (op CmpOp) Negated() CmpOp {
	return [...]CmpOp{Eq: Ne, Ne: Eq, Lt: Ge, Le: Gt, Gt: Le, Ge: Lt}[op]
}

// Holds says whether the operator is true of two values whose order is below 0, 0 or above 0.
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
