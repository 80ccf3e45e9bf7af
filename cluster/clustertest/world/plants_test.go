package world

import (
	"cmp"
	"flag"
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

var plantedAgainst = flag.String("plants", "", "plant faults, and demand that the gate's histories catch them: 'saved' ones, or 'drawn' ones")

// plant is a fault that is put into a copy of a source file: a function returns at once.
type plant struct {
	name string // also of the history in testdata/passing that catches it
	law  int
	// folder is relative to the folder cluster. function is the beginning of a declaration there, after "func".
	folder, function, returns string
}

var plants = []plant{
	{"refusal-before-a-delayed-mail", lawOfRefusals, "live/trigger", "(s *sender) whyBarred(", "0"},
	{"merge-of-a-refusing-guest", lawOfRefusals, "marketing/merge", "(m *merger) carryChoices(", "nil"},
	{"opt-in-to-another-topic", lawOfRefusals, "catalog/reach", "canLift(", "f.Lifts() && f.Time > refusal.Time"},
	{"subscribe-to-one-of-two-channels", lawOfRefusals, "catalog/reach", "(r *Rules) counts(", "!f.Is(tables.TakesBack)"},
	{"answer-before-a-move", lawOfRefusals, "marketing/consent", "(d *draft) followRows(", ""},
	{"refusal-before-a-kill", lawOfRefusals, "marketing/consent", "(d *draft) judge(", "nil"},
	{"topic-left-on-one-channel", lawOfDelivery, "marketing/consent", "(r Record) channelsOf(", "nil"},
	{"answer-in-contact-scope", lawOfDelivery, "catalog/tables", "InContactScope(", "refusals"},
	{"refuser-moves-in-and-out", lawOfDelivery, "catalog/tables", "(t *Table) HasRow(", "t.HasChoices(key)"},
	{"housemate-of-a-refuser-moves-out", lawOfDelivery, "marketing/consent", "(r *Report) isForHolders(", "true"},
	{"cancel-of-a-waiting-campaign", lawOfHolds, "marketing/campaign", "(r Runner) stop(", `r.confirm(nil, "stopped")`},
	{"old-export-after-an-erasure", lawOfIdentity, "marketing/identity", "(r Registry) leaveTombstones(", "nil"},
	{"outdated-order-comes-again", lawOfOrders, "marketing/preset", "shopifyVersion(", `milliseconds(r.at("created_at").instant()), 0`},
	{"purchase-after-several-mails", lawOfReports, "marketing/campaign/report", "(r *reporter) purchases(", "reactions{events: r.roles.With(schema.RoleBought), arePurchases: true}"},
	{"answer-before-a-restore", lawOfRestores, "marketing/consent", "(d *draft) followRows(", ""},
	{"pause-before-a-rollback", lawOfRestores, "node/internal/backups", "(pr *protector) keepStops(", "nil"},
}

// plantVariable names the plant that is active, so that one build serves for all.
const plantVariable = "MUSTER_WORLD_PLANT"

// path returns the source file that has the plant's function.
func (p plant) path(t *testing.T) string {
	paths, _ := filepath.Glob(filepath.Join("..", "..", p.folder, "*.go")) // the pattern is well formed
	for _, path := range paths {
		if strings.Contains(readFile(t, path), p.declaration()) {
			return path
		}
	}
	t.Fatalf("%s has no func %s…) any more; plant %s in its successor", p.folder, p.function, p.name)
	return ""
}

func (p plant) declaration() string { return "\nfunc " + p.function }

func (p plant) insertInto(source string) string {
	before, rest, _ := strings.Cut(source, p.declaration())
	signature, body, _ := strings.Cut(rest, " {")
	fault := fmt.Sprintf("if plantos.Getenv(%q) == %q { return %s };", plantVariable, p.name, p.returns)
	if !strings.Contains(before, "import plantos") {
		before = strings.Replace(before, "\nimport ", "\nimport plantos \"os\"; import ", 1)
	}
	return before + p.declaration() + signature + " {" + fault + body
}

// TestPlantsHaveTheirPlaces lets the gate notice a renamed function, without the cost of a second build.
func TestPlantsHaveTheirPlaces(t *testing.T) {
	for _, p := range plants {
		t.Logf("%s is planted in %s", p.name, p.path(t))
	}
}

// buildWithPlants returns the path of a test binary. An overlay leaves the source tree as it is.
func buildWithPlants(t *testing.T) string {
	folder := t.TempDir()
	copies := map[string]string{}
	for _, p := range plants {
		original := p.path(t)
		source := readFile(t, cmp.Or(copies[original], original))
		copies[original] = filepath.Join(folder, p.name+".go")
		writeFile(t, copies[original], p.insertInto(source))
	}
	overlay := filepath.Join(folder, "overlay.json")
	writeJSON(t, overlay, map[string]any{"Replace": copies})
	binary := filepath.Join(folder, "planted.test")
	output, err := exec.CommandContext(t.Context(), "go", "test", "-c", "-vet=off", "-overlay", overlay, "-o", binary).CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, output)
	}
	return binary
}

// TestPlantedFaultsAreCaught demands a violation of each plant's own law, in a history that passes without the plant.
func TestPlantedFaultsAreCaught(t *testing.T) {
	if *plantedAgainst == "" {
		t.Skip("make faults TEST=planted runs it")
	}
	binary := buildWithPlants(t)
	for _, p := range plants {
		t.Run(p.name, func(t *testing.T) { p.demandCatch(t, binary) })
	}
}

func (p plant) histories(t *testing.T) []History {
	if *plantedAgainst == "drawn" {
		return slices.Concat(committedHistories(1), committedHistories(3))
	}
	return []History{readHistory(t, filepath.Join("testdata", "passing", p.name+".txt"))}
}

func (p plant) demandCatch(t *testing.T, binary string) {
	sound := program{path: binary}
	faulty := program{path: binary, environment: []string{plantVariable + "=" + p.name}}
	for i, h := range p.histories(t) {
		caught := where(faulty.play(t, h).Violations, func(v Violation) bool { return v.Law == p.law })
		if len(caught) == 0 {
			continue
		}
		if others := sound.play(t, h).Violations; len(others) > 0 {
			t.Fatalf("%s fails without the plant too: %s", h.name(), others[0])
		}
		fmt.Printf("%s is caught by %s history %d: %s\n", p.name, *plantedAgainst, i+1, caught[0])
		return
	}
	t.Errorf("no %s history shows a violation of law %d", *plantedAgainst, p.law)
}
