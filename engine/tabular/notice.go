package tabular

// Notice is one thing that a load has to say beside its numbers.
type Notice struct {
	Topic Topic
	Text  string
	// Remedies are statements or clauses, any one of which ends the notice. They may be left to the Text.
	Remedies []string
	// Silent marks a guess that only a strict COPY mentions.
	Silent bool
	// HeaderLine is set if the notice says that the names of the columns were found in that line.
	HeaderLine int
}

// Topic is a kind of notices, as the option accept of COPY names it.
type Topic string

// The topics that no statement names.
const (
	Undeclared Topic = ""        // only a declaration ends it
	Outcome    Topic = "outcome" // it follows from what is declared, or no value is changed or lost
)

// The topics that a statement may accept.
const (
	TopicSkippedLines  Topic = "skipped_lines"
	TopicUnusedColumns Topic = "unused_columns"
	TopicEmptyColumns  Topic = "empty_columns"
	TopicHiddenCells   Topic = "hidden_cells"
	TopicFormats       Topic = "formats"
	TopicNulls         Topic = "nulls"
	TopicCurrencies    Topic = "currencies"
	TopicIDs           Topic = "ids"
	TopicRepeatedRows  Topic = "repeated_rows"
	TopicSharedKeys    Topic = "shared_keys"
	TopicSimilarEvents Topic = "similar_events"
	// TopicMissingColumns is separate from empty columns, which a job accepts for optional keys of JSON.
	TopicMissingColumns Topic = "missing_columns"
)

// Topics returns those that a statement may accept.
func Topics() []Topic {
	return []Topic{
		TopicSkippedLines, TopicUnusedColumns, TopicEmptyColumns, TopicHiddenCells, TopicFormats, TopicNulls, TopicCurrencies, TopicIDs,
		TopicRepeatedRows, TopicSharedKeys, TopicSimilarEvents, TopicMissingColumns,
	}
}

// Notices returns a notice of the topic for each text.
func (t Topic) Notices(texts ...string) (notices []Notice) {
	for _, text := range texts {
		notices = append(notices, Notice{Topic: t, Text: text})
	}
	return notices
}

// TextsOf returns what the report of a load says of some notices.
func TextsOf(notices []Notice) (texts []string) {
	for _, n := range notices {
		if !n.Silent {
			texts = append(texts, n.Text)
		}
	}
	return texts
}
