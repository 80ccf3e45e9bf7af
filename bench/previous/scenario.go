package main

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"time"
)

// scenario is a series of steps that begins with a new server.
type scenario struct {
	name    string
	steps   []step
	files   map[string]string // that its folder has at the start
	skipped []string          // examples that are not run

	posts   bool // it needs a receiver
	kafka   bool // it needs a broker
	demo    bool // it runs on the made-up shop, whose rows depend on the clock and are not compared
	clocked bool // its answers have times that follow from the clock
}

// step is one thing that a user does.
type step struct {
	label    string // names it in the file of intended differences; empty: its number
	text     string // what it does, for the report
	readOnly bool
	// do returns an error only if the step could not be tried. A refusal is an outcome.
	do func(*instance) (outcome, error)
}

// outcome is all that is compared after a step.
type outcome struct {
	status  string // succeeded, or an exit status, a status of HTTP or an SQLSTATE
	answer  string // what programs read
	message string // what people read
	data    []string
}

const succeeded = "ok"

// result is what became of a scenario.
type result struct {
	scenario
	differences []difference
	refused     []string // steps that both programs refuse, and that therefore show little
	err         error
}

func (s scenario) compare(programs [2]string) result {
	r := s.compareOnce(programs)
	// A minute may have ended between the two programs, or a time may have had no milliseconds to be masked by.
	const mostRuns = 5
	for run := 1; s.clocked && len(r.differences) > 0 && run < mostRuns; run++ {
		earlier := r.differences
		r = s.compareOnce(programs)
		r.differences = recurring(earlier, r.differences)
	}
	return r
}

// recurring returns the differences of a second run whose step and aspect differed in the first too.
func recurring(first, second []difference) []difference {
	return slices.DeleteFunc(second, func(d difference) bool {
		return !slices.ContainsFunc(first, func(e difference) bool { return e.step == d.step && e.aspect == d.aspect })
	})
}

func (s scenario) compareOnce(programs [2]string) result {
	// The demo's history depends on the second in which its server is ready, so both programs get a whole one for that.
	if s.demo {
		time.Sleep(time.Until(time.Now().Truncate(time.Second).Add(time.Second)))
	}
	var outcomes [2][]outcome
	var errs [2]error
	var both sync.WaitGroup
	for i, program := range programs {
		both.Go(func() { outcomes[i], errs[i] = s.play(program) })
	}
	both.Wait()
	if err := errors.Join(errs[:]...); err != nil {
		return result{scenario: s, err: fmt.Errorf("%s: %w", s.name, err)}
	}
	return s.judge(outcomes[0], outcomes[1])
}

// play returns the outcome of each step on one program.
func (s scenario) play(program string) (outcomes []outcome, err error) {
	in, err := start(program, s)
	if err != nil {
		return nil, err
	}
	defer in.stop()
	var data []string
	for _, st := range s.steps {
		o, err := st.do(in)
		if err == nil && !st.readOnly {
			data, err = in.dump()
		}
		if err != nil {
			return nil, fmt.Errorf("%s, at %.80q: %w", program, st.text, err)
		}
		outcomes = append(outcomes, outcome{o.status, in.mask(o.answer), in.mask(o.message), data})
	}
	return outcomes, nil
}

// judge compares the outcomes of two programs. Stored rows that differ are reported at the step at which they begin to.
func (s scenario) judge(released, candidate []outcome) result {
	r := result{scenario: s}
	var lostBefore, gainedBefore []string
	for i, st := range s.steps {
		was, is := released[i], candidate[i]
		name := s.name + "/" + st.label
		if st.label == "" {
			name += strconv.Itoa(i + 1)
		}
		if was.status != succeeded && is.status != succeeded {
			r.refused = append(r.refused, fmt.Sprintf("%s: %.200q", name, is.message))
		}
		if s.demo && differByASecond(was.answer, is.answer) {
			is.answer = was.answer
		}
		lost, gained := without(was.data, is.data), without(is.data, was.data)
		found := []difference{
			textDifference(aspectStatus, was.status, is.status),
			textDifference(aspectAnswer, was.answer, is.answer),
			textDifference(aspectMessage, was.message, is.message),
			{aspect: aspectLost, released: without(lost, lostBefore)},
			{aspect: aspectGained, candidate: without(gained, gainedBefore)},
		}
		lostBefore, gainedBefore = lost, gained
		for _, d := range slices.DeleteFunc(found, difference.empty) {
			d.step, d.text = name, st.text
			r.differences = append(r.differences, d)
		}
	}
	return r
}
