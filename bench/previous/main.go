// Command previous owns the comparison of two builds of Muster. It gives both the same loads, messages, statements and documented
// examples, and lists every difference in what they store and answer. It does not know which is right.
// docs/contributing/previous-release.md explains its use.
package main

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"

	"golang.org/x/sync/errgroup"
)

// sideBySide is how many scenarios run at once. They wait for their servers much of the time.
const sideBySide = 4

type config struct {
	programs [2]string // the release, and the candidate
	source   string
	intended string
	only     string
	seed     uint64
	verbose  bool
}

func main() {
	var cfg config
	flag.StringVar(&cfg.programs[0], "old", "", "the released program")
	flag.StringVar(&cfg.programs[1], "new", "", "the program to compare with it")
	flag.StringVar(&cfg.source, "source", "", "a folder with the release's source, for its examples")
	flag.StringVar(&cfg.intended, "intended", "bench/previous/intended.txt", "the file of intended differences")
	flag.StringVar(&cfg.only, "run", "", "a regular expression for the scenarios to run")
	flag.Uint64Var(&cfg.seed, "seed", 1, "the seed of the rows and messages")
	flag.BoolVar(&cfg.verbose, "v", false, "also show intended differences in full, steps that both programs refuse, and skipped examples")
	flag.Parse()
	if err := run(cfg); err != nil {
		fmt.Fprintln(os.Stderr, "previous:", err)
		os.Exit(1)
	}
}

func run(cfg config) (err error) {
	if cfg.programs[0] == "" || cfg.programs[1] == "" || cfg.source == "" {
		return errors.New("-old, -new and -source are needed; make previous-release gives them")
	}
	for i, program := range cfg.programs {
		cfg.programs[i], err = filepath.Abs(program) // each runs in a folder of its own
		if err != nil {
			return err
		}
	}
	text, err := os.ReadFile(cfg.intended)
	if err != nil {
		return err
	}
	intents, err := parseIntents(string(text))
	if err != nil {
		return fmt.Errorf("%s: %w", cfg.intended, err)
	}
	scenarios, err := chooseScenarios(cfg)
	if err != nil {
		return err
	}
	results := make([]result, len(scenarios))
	var group errgroup.Group
	group.SetLimit(sideBySide)
	for i, s := range scenarios {
		group.Go(func() error {
			results[i] = s.compare(cfg.programs)
			return results[i].err
		})
	}
	broken := group.Wait()
	if n := report(os.Stdout, results, intents, cfg.verbose); n > 0 {
		return fmt.Errorf("%d differences with -seed %d are not in %s; correct them, or add them with their reasons", n, cfg.seed, cfg.intended)
	}
	return broken
}

// ownScenarios returns all but the examples.
func ownScenarios(seed uint64) []scenario {
	return slices.Concat(
		loadScenarios(seed), nightlyScenarios(seed), formatScenarios(seed), sourceScenarios(seed), statementScenarios(seed),
		lookupScenarios(), channelScenarios(), triggerScenarios(),
	)
}

func chooseScenarios(cfg config) ([]scenario, error) {
	only, err := regexp.Compile(cfg.only)
	if err != nil {
		return nil, err
	}
	examples, err := exampleScenarios(os.DirFS(cfg.source))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", cfg.source, err)
	}
	all := slices.DeleteFunc(append(ownScenarios(cfg.seed), examples...), func(s scenario) bool { return !only.MatchString(s.name) })
	if len(all) == 0 {
		return nil, fmt.Errorf("no scenario matches %q", cfg.only)
	}
	return all, nil
}
