package load

import (
	"errors"
	"slices"

	"github.com/musterdb/muster/cluster/internal/plain"
	"github.com/musterdb/muster/cluster/protocol"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/parse"
)

// The answer to an upload repeats as data what its messages say, so that no client reads them.

// remarks returns the notes that repeat no other field of the answer.
func (r *Report) remarks() (remarks []protocol.Remark) {
	ofTriggers := r.wouldGet.Lines(true)
	foreseen := slices.DeleteFunc(slices.Clone(r.foreseen), func(line string) bool { return slices.Contains(ofTriggers, line) })
	for _, n := range slices.Concat(tabular.NoticesOf(r.otherOutcomes()...), r.notices(), tabular.NoticesOf(foreseen...)) {
		remarks = append(remarks, protocol.Remark{Code: string(n.Code), Text: plain.Message(n.Text), Choices: choicesAbout(n.String(), n.Choices)})
	}
	return remarks
}

// choices returns the options that the notes and the rejected rows propose.
func (r *Report) choices() (all []protocol.CopyChoice) {
	for _, n := range r.notices() {
		all = append(all, choicesAbout(n.String(), n.Choices)...)
	}
	for _, reason := range r.sortedReasons() {
		if examples := r.examples[reason]; len(examples) > 0 && examples[0].Cause != nil {
			all = append(all, choicesAbout(examples[0].Reason, examples[0].Cause.Choices)...)
		}
	}
	return all
}

// choicesOfFailure returns the options that the error of a load proposes. Their About is left to whoever words that error.
func (in *input) choicesOfFailure(err error) []protocol.CopyChoice {
	if err == nil {
		return nil
	}
	choices := in.proposed
	if asked, ok := errors.AsType[*diag.Error](err); ok && asked.Question != nil {
		choices = nil
		for _, answer := range asked.Question.Answers {
			choices = append(choices, readingOptionsIn(answer.Options)...)
		}
	}
	return choicesAbout("", choices)
}

// readingOptionsIn returns those of a list of options that say how a file is read.
func readingOptionsIn(list string) (choices []tabular.Choice) {
	stmt, _ := parse.Statement("COPY t FROM 'f' WITH (" + list + ")") // an empty list gives none
	if load, ok := stmt.(*ast.CopyFrom); ok && load != nil {
		for _, o := range load.Options {
			if slices.Contains(tabular.DialectOptions(), o.Key.Name) {
				choices = append(choices, tabular.Choice{Name: o.Key.Name, Value: o.Value})
			}
		}
	}
	return choices
}

func choicesAbout(message string, choices []tabular.Choice) (out []protocol.CopyChoice) {
	for _, c := range choices {
		out = append(out, protocol.CopyChoice{About: message, Name: c.Name, Value: c.Value})
	}
	return out
}
