// Command apidiff fails if a package that programs may import has changed since a commit so that such a program would not compile.
//
//	apidiff ROOT COMMIT
//
// The packages are those in the table of docs/reference/go-packages.md. Both trees are type-checked from their sources, and nothing is compiled.
package main

import (
	"fmt"
	"log"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

const (
	module = "github.com/musterdb/muster"
	page   = "docs/reference/go-packages.md"
	// forTests is the package that the page exempts: a fast path that is deleted takes its switch with it.
	forTests = "query/fastpath"
)

// accepted are the breaks that were made on purpose. The changelog tells users of each.
var accepted = []string{
	"query/ast: ShowSegmentsOf: old is comparable, new is not",

	// This package is not public, but api.Service.Sources returns its Writer.
	"cluster/source: (*Writer).AdoptRefusals: removed",
	"cluster/source: (*Writer).Attempt: removed",
	"cluster/source: (*Writer).EraseNow: removed",
	"cluster/source: (*Writer).FenceContact: removed",
	"cluster/source: (*Writer).Merged: removed",
	"cluster/source: (*Writer).NoteMerge: removed",
	"cluster/source: Forgotten.DeletedIDs: removed",

	// These served the guesses, warnings and options that data format 19 has removed.
	"cluster/api: DialectAdvice: removed",
	"cluster/api: Signature.TellZone: removed",
	"cluster/api: ZoneSink.SetZone: changed from func(*query/calendar.Zone, func(column int) bool) to func(*query/calendar.Zone)",
	"cluster/intake: Copy.Reworded: removed",
	"cluster/intake: Request.FollowsIDs: removed",
	"engine/tabular: (*Finding).Misfit: removed",
	"engine/tabular: (*Form).Respelt: removed",
	"engine/tabular: Doubt.Write: removed",
	"engine/tabular: Doubt: old is comparable, new is not",
	"engine/tabular: Finding: old is comparable, new is not",
	"engine/tabular: Notice.Remedies: removed",
	"engine/tabular: Notice.Silent: removed",
	"engine/tabular: Notice.Topic: removed",
	"engine/tabular: Outcome: removed",
	"engine/tabular: Topic.Notices: removed",
	"engine/tabular: Undeclared: removed",
	"engine/tabular: Use.Faithful: removed",
	"query/bind: IsOfDateDifference: removed",
	"query/bind: MayBeConverted: removed",
	"query/bind: Portable: removed",
	"query/bind: PortableForm: removed",
	"query/bind: query/plan.(*Query).OrderBySortKeys: changed from func() to func(bool)",
	"query/calendar: AnyOrder: value changed from 7 to 15",
	"query/lint: Found.Differences: removed",
	"query/plan: (*Query).OrderBySortKeys: changed from func() to func(bool)",
	"query/write: MappingPlan.NotesOnEmpty: removed",
}

func main() {
	log.SetFlags(0)
	if len(os.Args) != 3 {
		log.Fatal("usage: apidiff ROOT COMMIT")
	}
	breaks, err := compare(os.Args[1], os.Args[2])
	if err != nil {
		log.Fatal(err)
	}
	breaks = slices.DeleteFunc(breaks, func(b string) bool { return slices.Contains(accepted, b) || strings.HasPrefix(b, forTests+":") })
	for _, b := range breaks {
		fmt.Println(b)
	}
	if len(breaks) > 0 {
		log.Fatalf("these changes since %s break programs; keep the old name as Deprecated or as an alias (%s)", os.Args[2], page)
	}
}

var tableRow = regexp.MustCompile("(?m)^\\| `([a-z/.]+)` \\|")

func compare(root, commit string) ([]string, error) {
	text, err := os.ReadFile(filepath.Join(root, page))
	if err != nil {
		return nil, err
	}
	var patterns []string
	for _, row := range tableRow.FindAllSubmatch(text, -1) {
		patterns = append(patterns, module+"/"+string(row[1]))
	}
	if len(patterns) == 0 {
		return nil, fmt.Errorf("%s lists no package", page)
	}
	released, err := os.MkdirTemp("", "muster-apidiff")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(released)
	archive := filepath.Join(released, "tree.tar")
	if _, err := output(root, "git", "archive", "-o", archive, commit); err != nil {
		return nil, err
	}
	if _, err := output(released, "tar", "xf", archive); err != nil {
		return nil, err
	}
	libraries := byFolder{}
	before, err := load(released, patterns, libraries)
	if err != nil {
		return nil, err
	}
	after, err := load(root, patterns, libraries)
	if err != nil {
		return nil, err
	}
	return breaksBetween(before, after), nil
}
