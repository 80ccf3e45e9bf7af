package tabular

import (
	"fmt"
	"slices"
	"strings"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// Topic is a value of the option accept of COPY.
type Topic string

// The topics that a statement may accept. Some answer no question, and are valid because jobs have them.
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
	TopicOtherSheets    Topic = "other_sheets"
	TopicShortRange     Topic = "short_range"
	TopicWholeRange     Topic = "whole_range"
	// TopicNone withdraws what earlier loads have accepted.
	TopicNone Topic = "none"
)

// Topics returns those that a statement may accept.
func Topics() []Topic {
	return []Topic{
		TopicSkippedLines, TopicUnusedColumns, TopicEmptyColumns, TopicHiddenCells, TopicFormats, TopicNulls, TopicCurrencies, TopicIDs,
		TopicRepeatedRows, TopicSharedKeys, TopicSimilarEvents, TopicMissingColumns, TopicOtherSheets, TopicShortRange, TopicWholeRange, TopicNone,
	}
}

// Answer returns the answer that accepts the topic.
func (t Topic) Answer(name, meaning string) diag.Answer {
	return diag.Answer{Name: name, Meaning: meaning, Options: "accept = " + phrase.Text(string(t))}
}

// Guess is a reading of a file that a load must be told to accept.
type Guess struct {
	Problem  string // what is in doubt, for the error
	Question diag.Question
	Topic    Topic  // that accepts it
	Subject  string // see Acceptance
}

// Acceptance has what the option accept says in one load, and has said in earlier loads into its table. An answer is stored only once it
// has settled a question, and only for that question and its subject, such as the header or the columns concerned. So it cannot hide
// another mistake of a later night.
type Acceptance struct {
	topics []Topic
	stored schema.Form
	given  []string // lines of schema.Form.Answers
}

const acceptedPrefix = "accept "

// NewAcceptance takes the topics of a statement, and the lines of schema.Form.Answers that its table has.
func NewAcceptance(topics []Topic, stored string) *Acceptance {
	a := &Acceptance{topics: topics, stored: schema.Form{Answers: stored}}
	if !a.Has(TopicNone) {
		return a
	}
	a.stored = schema.Form{}
	for line := range strings.SplitSeq(stored, "\n") {
		if name, _, _ := strings.Cut(line, "="); strings.HasPrefix(name, acceptedPrefix) {
			a.given = append(a.given, name+"=")
		}
	}
	return a
}

// Has says whether the statement itself accepts a topic. a may be nil.
func (a *Acceptance) Has(topic Topic) bool { return a != nil && slices.Contains(a.topics, topic) }

// Answer returns the one of some topics by which the statement, or else an earlier load, answers a question that has arisen. It returns ""
// if there is none.
func (a *Acceptance) Answer(code diag.QuestionCode, subject string, topics ...Topic) Topic {
	if i := slices.IndexFunc(topics, a.Has); i >= 0 {
		a.Give(code, subject, string(topics[i]))
		return topics[i]
	}
	if stored := Topic(a.Stored(code, subject)); slices.Contains(topics, stored) {
		return stored
	}
	return ""
}

// Settles says whether a question that has arisen is answered by a topic.
func (a *Acceptance) Settles(code diag.QuestionCode, subject string, topic Topic) bool {
	return a.Answer(code, subject, topic) != ""
}

// Stored returns what an earlier load has answered, or "". a may be nil.
func (a *Acceptance) Stored(code diag.QuestionCode, subject string) string {
	if a == nil {
		return ""
	}
	return a.stored.Answer(answerName(acceptedPrefix+string(code), subject))
}

// Give records an answer of this load. a may be nil.
func (a *Acceptance) Give(code diag.QuestionCode, subject, value string) {
	line := answerName(acceptedPrefix+string(code), subject) + "=" + value
	if a != nil && a.Stored(code, subject) != value && !slices.Contains(a.given, line) {
		a.given = append(a.given, line)
	}
}

// Given returns the lines of schema.Form.Answers that the load is to store once it has succeeded. a may be nil.
func (a *Acceptance) Given() string {
	if a == nil {
		return ""
	}
	return strings.Join(a.given, "\n")
}

// answerName returns the name in schema.Form.Answers of an answer that holds only for a subject.
func answerName(kind, subject string) string {
	return fmt.Sprintf("%s %08x", kind, uint32(xxh3.HashString(strings.ToLower(subject))))
}
