package tabular

// Problem is what is wrong with a file as a whole, with what to do about it.
type Problem struct{ Says, Do string }

// Error says what is wrong.
func (p *Problem) Error() string { return p.Says }
