package main

import (
	"strings"
	"testing"

	"github.com/musterdb/muster/cmd/internal/shell"
)

func TestHelpOfACommandIsThatOfItsFlag(t *testing.T) {
	t.Parallel()
	for _, command := range []string{"", "serve", "help", "completion", "admin", "admin backup", "admin backup verify"} {
		path := strings.Fields(command)
		got := muster(t, exitOK, append([]string{"help"}, path...)...)
		if want := muster(t, exitOK, append(path, "--help")...); got != want {
			t.Errorf("muster help %s prints\n%s\nwant\n%s", command, got, want)
		}
	}
}

func TestHelpOnTopics(t *testing.T) {
	t.Parallel()
	for topic, want := range map[string][]string{
		"shell":               {"--url", `\export file`, "DURING THIS QUARTER"},
		`\export`:             {"the last answer to x.csv"},
		"watch":               {`\watch [seconds]`, "WATCH SEGMENT"},
		"FUNNEL":              {"example: FUNNEL (visit THEN purchase"},
		"create live segment": {"example: CREATE SEGMENT poles"},
		"within":              {"x WITHIN 30d", "x WITHIN NEXT 7d"},
		"join":                {"JOIN b ON condition"},
		"to_char":             {"example: to_char("},
		"ifnull":              {"example: coalesce("},
		"lpad":                {"example: lpad("},
		"date_trunc":          {"example: date_trunc("},
	} {
		mustSay(t, muster(t, exitOK, append([]string{"help"}, strings.Fields(topic)...)...), want...)
	}
	if got := muster(t, exitOK, "help", `\watch`); strings.Contains(got, "WATCH SEGMENT") {
		t.Errorf("with a backslash, want only the shell's command, got\n%s", got)
	}
	mustSay(t, muster(t, exitUsage, "help", "funel"), `no help on "funel"`, `did you mean "funnel"?`)
	mustSay(t, muster(t, exitUsage, "help", "serve", "nothing"), `no help on "serve nothing"`, "muster help shell")
	for _, topic := range shell.HelpTopics() {
		if shell.HelpOn(topic) == "" {
			t.Errorf("%q may be suggested, but has no help", topic)
		}
	}
}
