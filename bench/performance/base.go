package main

import (
	"fmt"
	"slices"
	"strings"

	"github.com/musterdb/muster/bench"
	"github.com/musterdb/muster/bench/gen"
	"github.com/musterdb/muster/bench/results"
)

// base is one of the generated bases, with its questions and the way in which each peer holds it.
type base struct {
	title     string
	gen       gen.Config
	questions []question

	duckLoad, houseLoad func(files string) []string
	houseSays           *dialect
	create              []string // what Muster needs for the questions beside the data
}

// generated is what `muster gen` makes for so many contacts.
func generated(contacts int) gen.Config {
	return gen.Config{Seed: 1, Contacts: contacts, Clock: bench.Clock}
}

// narrowBase is the base whose events have one text with 30 values.
func narrowBase(contacts int) *base {
	cfg := generated(contacts)
	create := bench.EverydaySchema()
	inSQL := slices.Concat(inSQL(), eventsInSQL(), contactsInSQL(bench.ListedIDs(cfg)), rowsInSQL(), statementsInSQL())
	return &base{
		title:     fmt.Sprintf("%s contacts with about 10 events each, of one short text", results.Number(float64(contacts))),
		gen:       cfg,
		questions: paired(append(bench.Questions(), bench.Everyday(cfg)...), inSQL),
		duckLoad:  duckLoad,
		houseLoad: houseLoad,
		houseSays: houseSays,
		create:    append(bench.Segments(bench.Fixed(cfg)), create...),
	}
}

// wideBase is the base whose events have URLs and ids.
func wideBase(contacts int) *base {
	cfg := generated(contacts)
	cfg.Wide = true
	return &base{
		title:     fmt.Sprintf("%s contacts with about 20 events each, of URLs and ids", results.Number(float64(contacts))),
		gen:       cfg,
		questions: paired(bench.Wide(), wideInSQL()),
		duckLoad:  duckLoadWide,
		houseLoad: houseLoadWide,
		houseSays: houseSaysWide,
	}
}

// paired returns those of Muster's questions that have words in SQL, with these words.
func paired(asked []bench.Question, inSQL []question) []question {
	var out []question
	for _, q := range asked {
		if i := slices.IndexFunc(inSQL, func(s question) bool { return s.Name == q.Name }); i >= 0 {
			inSQL[i].Question = q
			out = append(out, inSQL[i])
		}
	}
	return out
}

// keepOnly leaves the bases the named questions, with commas between, and returns the bases that have one. Empty names keep all.
func keepOnly(bases []*base, names string) ([]*base, error) {
	if names == "" {
		return bases, nil
	}
	// A name may have a comma itself, but then a blank follows it.
	const protected = "\x00"
	kept := make([][]question, len(bases))
	for name := range strings.SplitSeq(strings.ReplaceAll(names, ", ", protected), ",") {
		name = strings.ReplaceAll(name, protected, ", ")
		found := false
		for k, b := range bases {
			if i := slices.IndexFunc(b.questions, func(q question) bool { return strings.EqualFold(q.Name, name) }); i >= 0 {
				kept[k] = append(kept[k], b.questions[i])
				found = true
			}
		}
		if !found {
			return nil, fmt.Errorf("-only: there is no question %q with words in SQL", name)
		}
	}
	for k, b := range bases {
		b.questions = kept[k]
	}
	return slices.DeleteFunc(bases, func(b *base) bool { return len(b.questions) == 0 }), nil
}
