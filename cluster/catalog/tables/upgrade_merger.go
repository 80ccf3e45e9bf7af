package tables

import "slices"

// What the writer of data formats 16 to 18 needs beside the rules in choice.go.

// CommonRefusals names its table of the choices for all channels, which alone has mergers. No channel has a capital in its name.
const CommonRefusals = "All channels"

// WithoutMergers returns the choices that may be copied to another row or table.
func (cs Choices) WithoutMergers() Choices {
	left := Choices{OfPerson: cs.OfPerson}
	for _, c := range cs.All {
		if c.Kind != Merger && c.Kind != Separation {
			left.All = append(left.All, c)
		}
	}
	return left
}

// NewMerger returns one that overrules the row's separation from the target, whatever the clocks say.
func (cs Choices) NewMerger(target, clock int64) Choice {
	if i := slices.IndexFunc(cs.All, func(c Choice) bool { return c.Kind == Separation && c.Person == target }); i >= 0 {
		clock = max(clock, cs.All[i].Time)
	}
	return Choice{Kind: Merger, Person: target, Time: clock}
}

// Knows says whether a row has a choice, under whatever id or address.
func (cs Choices) Knows(c Choice) bool {
	return slices.ContainsFunc(cs.All, func(old Choice) bool { return old.Kind == c.Kind && old.Time == c.Time })
}
