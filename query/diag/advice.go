package diag

// Advice is the statement that a hint recommends, as data, so that a client can offer it as a button.
type Advice struct {
	// Action says what the statement does, as the label of a button: "Unsubscribe them".
	Action string `json:"action"`
	// Statement is one statement that is complete, and safe to repeat.
	Statement string `json:"statement"`
}

// Advising returns the warning with an advice, and with the hint that prints it. when begins the hint: "to unsubscribe them".
func (w Warning) Advising(when string, a Advice) Warning {
	w.Hint, w.Advice = a.hint(when), a
	return w
}

// Advising is Warning.Advising for an error.
func (e *Error) Advising(when string, a Advice) *Error {
	e.Hint, e.Advice = a.hint(when), a
	return e
}

func (a Advice) hint(when string) string { return when + ", run: " + a.Statement }

// Plainly returns the error with the words for people who write no statements.
func (e *Error) Plainly(text string) *Error {
	e.Plain = text
	return e
}
