package bench

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// Publish puts what a command has measured into a page, between the lines <!-- measured by COMMAND --> and
// <!-- end -->, with a chart beside the page unless that is nil. The rest of the page stays.
func Publish(page, command, text string, chart *Chart) error {
	old, err := os.ReadFile(page)
	if err != nil {
		return err
	}
	begin := "<!-- measured by " + command + " -->\n"
	head, rest, found := strings.Cut(string(old), begin)
	_, tail, ended := strings.Cut(rest, "<!-- end -->")
	if !found || !ended {
		return fmt.Errorf("%s has no place for what %s measures: it wants the lines %s and <!-- end -->", page, command, strings.TrimSpace(begin))
	}
	shown := ""
	if chart != nil {
		picture := strings.Join(strings.FieldsFunc(command, func(r rune) bool { return r == ' ' || r == '-' }), "-") + ".svg"
		var svg bytes.Buffer
		if err := chart.Write(&svg); err != nil {
			return err
		}
		if err := os.WriteFile(filepath.Join(filepath.Dir(page), picture), svg.Bytes(), 0o644); err != nil {
			return err
		}
		shown = fmt.Sprintf("![%s](%s)\n\n", chart.Title, picture)
	}
	text = fmt.Sprintf("%s\n%s\n\n%s%s\n", begin, time.Now().UTC().Format(time.DateOnly), shown, strings.TrimSpace(text))
	return os.WriteFile(page, []byte(head+text+"<!-- end -->"+tail), 0o644)
}
