package tabular

// Notice is one thing that a load has to say beside its numbers.
type Notice struct {
	Code   NoticeCode // mostly empty
	Text   string
	Advice string // what to write for another result; may be empty
	// Choices are options, each of which settles what the notice tells of.
	Choices []Choice
	// HeaderLine is set if the notice says that the names of the columns were found in that line.
	HeaderLine int
	// Guess is set if the reading may lose rows or values. Whoever can answer is asked first.
	Guess *Guess
}

// NoticeCode marks the notices that a client may show in another form.
type NoticeCode string

// The codes of notices.
const (
	NoticeNewColumns     NoticeCode = "new_columns"
	NoticeRenamedColumns NoticeCode = "renamed_columns"
)

// Choice is an option for reading a file, with its value as Dialect.Set takes it.
type Choice struct{ Name, Value string }

// String returns the notice as a report prints it.
func (n Notice) String() string {
	if n.Advice == "" {
		return n.Text
	}
	return n.Text + "; " + n.Advice
}

// NoticesOf returns a notice for each text.
func NoticesOf(texts ...string) (notices []Notice) {
	for _, text := range texts {
		notices = append(notices, Notice{Text: text})
	}
	return notices
}

// TextsOf returns what the report of a load says of some notices.
func TextsOf(notices []Notice) (texts []string) {
	for _, n := range notices {
		texts = append(texts, n.String())
	}
	return texts
}
