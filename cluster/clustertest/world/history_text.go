package world

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// The text of a history names its actions, so it keeps its meaning when a new action changes what seeds draw:
//
//	# A comment.
//	nodes 1
//	seed 7
//	setting late-channel
//	at 1.5s sign-up person 4 seed 12
//	violates law 2, missing-mail welcome: 104 never got welcome step 1

const stepFormat = "%s %s person %d seed %d"

// String returns the text that ParseHistory reads.
func (h History) String() string {
	var text strings.Builder
	fmt.Fprintf(&text, "nodes %d\nseed %d\n", h.Nodes, h.Seed)
	for _, setting := range h.settings {
		fmt.Fprintln(&text, "setting", setting)
	}
	for _, s := range h.steps {
		fmt.Fprintf(&text, "at "+stepFormat+"\n", s.at, s.action.name, s.person, s.seed)
	}
	for _, violation := range h.violates {
		fmt.Fprintln(&text, "violates", violation)
	}
	return text.String()
}

// ParseHistory reads the text of a history.
func ParseHistory(text string) (h History, _ error) {
	for i, line := range strings.Split(text, "\n") {
		line = strings.TrimSpace(line)
		if line == "" || strings.HasPrefix(line, "#") {
			continue
		}
		if err := h.parseLine(line); err != nil {
			return h, fmt.Errorf("line %d, %q: %w", i+1, line, err)
		}
	}
	if h.Nodes < 1 {
		return h, errors.New("the history has no nodes; begin it with a line such as: nodes 1")
	}
	return h, nil
}

func (h *History) parseLine(line string) (err error) {
	keyword, rest, _ := strings.Cut(line, " ")
	switch keyword {
	case "nodes":
		h.Nodes, err = strconv.Atoi(rest)
	case "seed":
		h.Seed, err = strconv.ParseUint(rest, 10, 64)
	case "setting":
		if !slices.Contains(settings, rest) && rest != hastyResume {
			return errors.New("there is no such setting; history.go lists them")
		}
		h.settings = append(h.settings, rest)
	case "at":
		return h.parseStep(rest)
	case "violates":
		h.violates = append(h.violates, rest)
	default:
		return errors.New("a line begins with nodes, seed, setting, at, violates or #")
	}
	return err
}

func (h *History) parseStep(text string) error {
	var s step
	var at, name string
	_, err := fmt.Sscanf(text+"\n", stepFormat+"\n", &at, &name, &s.person, &s.seed)
	if err != nil {
		return fmt.Errorf("%w; write a step as: at 1.5s sign-up person 4 seed 12", err)
	}
	s.action = actionNamed(name)
	s.at, err = time.ParseDuration(at)
	switch {
	case err != nil:
		return err
	case s.action == nil:
		return errors.New("there is no such action; history.go lists them")
	case s.person < 0 || s.person >= peopleInWorld:
		return fmt.Errorf("people are numbered from 0 to %d", peopleInWorld-1)
	case len(h.steps) > 0 && s.at < h.steps[len(h.steps)-1].at:
		return errors.New("the step is earlier than the one above it; sort the steps by time")
	}
	h.steps = append(h.steps, s)
	return nil
}
