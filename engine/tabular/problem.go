package tabular

// Problem is what is wrong with a file as a whole, with what to do about it.
type Problem struct{ Says, Do string }

// Error says what is wrong.
func (p *Problem) Error() string { return p.Says }

var errEmpty = &Problem{"the file is empty", "its first line must name the columns; save or fetch it once more"}
