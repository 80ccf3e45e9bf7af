package script

import (
	"errors"
	"fmt"
	"io/fs"
	"path"
	"regexp"
	"strings"
)

// Example is a whole script that shows one rule of the semantics.
type Example struct {
	Name string // the file and the rule
	Text string
}

var (
	fencedScript = regexp.MustCompile("(?s)```seg\n(.*?)```")
	ruleNumber   = regexp.MustCompile(`(?m)^(?:\*\*|# rule )(\d+\.\d+)\s`)
)

// RuleExamples reads the examples of the semantics from the root of the repository: those that the pages of docs/reference
// show, and the further ones of engine/testdata/rules. Each is given the base that docs/reference/rules.md shows.
func RuleExamples(root fs.FS) ([]Example, error) {
	overview, err := fs.ReadFile(root, "docs/reference/rules.md")
	if err != nil {
		return nil, err
	}
	base := fencedScript.FindSubmatch(overview)
	if base == nil {
		return nil, errors.New("rules.md shows no base")
	}
	var all []Example
	for _, pattern := range []string{"docs/reference/*.md", "engine/testdata/rules/*.seg"} {
		files, err := fs.Glob(root, pattern)
		if err != nil || len(files) == 0 {
			return nil, fmt.Errorf("there is no %s", pattern)
		}
		for _, file := range files {
			text, err := fs.ReadFile(root, file)
			if err != nil {
				return nil, err
			}
			all = append(all, examplesIn(path.Base(file), string(text), string(base[1]))...)
		}
	}
	return all, nil
}

// examplesIn cuts a file at its rules. On a page the scripts are in fences; in a file of scripts all of a rule is one.
func examplesIn(file, text, base string) (examples []Example) {
	bodies := ruleNumber.Split(text, -1)[1:]
	for i, rule := range ruleNumber.FindAllStringSubmatch(text, -1) {
		name := file + " " + rule[1]
		if strings.HasSuffix(file, ".seg") {
			examples = append(examples, Example{name, base + bodies[i]})
			continue
		}
		for _, fenced := range fencedScript.FindAllStringSubmatch(bodies[i], -1) {
			examples = append(examples, Example{name, base + fenced[1]})
		}
	}
	return examples
}
