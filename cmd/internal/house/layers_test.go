package house

// layer is one band of the diagram in docs/explanation/architecture.md. Its floors order the packages within it.
type layer struct {
	name, job string
	floors    []floor
}

// floor lists folders that may import each other, as far as Go's ban on cycles allows. A folder stands for all
// packages below it that are not listed themselves.
type floor []string

// layers is the architecture, from the top down. A package may import its own floor and everything after it.
// After a change, `go test ./cmd/internal/house -run Diagram -rewrite` draws the diagram again.
var layers = []layer{
	{"Commands", "the program, its shell, and test harnesses", []floor{
		{"cmd/muster"},
		{"cmd/internal/shell"},
		{"cmd/internal/session"},
		{"cmd/internal"},
		{"bench"},
		{"cluster/clustertest/readtest", "cluster/clustertest/scenario", "cluster/clustertest/waystest", "cluster/clustertest/world"},
		{"cluster/clustertest"},
	}},
	{"Frontends", "start-up, protocols, and the client of COPY", []floor{
		{"cluster/server"},
		{"cluster/httpd", "cluster/flightd", "cluster/server/pgd"},
		{"cluster/httpd/console", "cluster/intake/load"},
	}},
	{"Statements", "sessions, access, running a statement", []floor{
		{"cluster/api", "cluster/client"},
		{"cluster/api/internal/describe"},
		{"cluster/api/internal/dump", "cluster/api/internal/follow", "cluster/api/internal/lenient", "cluster/api/internal/contactids"},
		{"cluster/api/internal/explaincontact"},
		{"cluster/api/internal/policy", "cluster/api/audit"},
		{"cluster/api/internal/objects", "cluster/api/internal/rowspool"},
	}},
	{"Ways in", "batches, loads and sources", []floor{
		{"cluster/intake/source"},
		{"cluster/intake"},
		{"cluster/intake/finder"},
	}},
	{"Marketing", "campaigns, consent, identities and merges", []floor{
		{"cluster/marketing/campaign/report"},
		{"cluster/marketing/campaign"},
		{"cluster/marketing/merge"},
		{"cluster/marketing/consent"},
		{"cluster/marketing/identity", "cluster/marketing/preset"},
		{"cluster/marketing/systembase", "cluster/clustertest/fixture"},
	}},
	{"Node", "routes reads and writes to the groups", []floor{
		{"cluster/node"},
		{"cluster/node/internal/backups", "cluster/node/internal/delivery", "cluster/node/internal/stall"},
		{"cluster/node/internal/membership", "cluster/node/internal/reshard"},
		{"cluster/node/internal/rpc", "cluster/node/internal/datadir", "cluster/node/internal/fsm"},
		{"cluster/node/internal/listing"},
	}},
	{"Live segments and mail", "transitions, triggers, Kafka, webhooks", []floor{
		{"cluster/live/watch"},
		{"cluster/live", "cluster/live/contactsets", "cluster/live/fields"},
		{"cluster/live/trigger"},
		{"cluster/live/history", "cluster/live/guard", "cluster/live/trigger/requestform"},
		{"cluster/live/feed", "cluster/live/eventref", "cluster/live/changes"},
		{"cluster/transport/broker"},
		{"cluster/webhook"},
	}},
	{"Catalog and replication", "definitions, backups, Raft, the network", []floor{
		{"cluster/catalog"},
		{"cluster/auth/serveradmin"},
		{"cluster/auth", "cluster/catalog/placement"},
		{"cluster/backup"},
		{"cluster/catalog/reach"},
		{"cluster/catalog/tables", "cluster/catalog/guardrules"},
		{"cluster/replica"},
		{"cluster/transport/peer", "cluster/admission"},
		{"cluster/replica/command", "cluster/protocol", "cluster/clustertest/script"},
		{"cluster/transport/certs", "cluster/listener", "cluster/internal", "cluster/admission/yield"},
	}},
	{"Engine", "runs plans on a shard; reads and writes files", []floor{
		{"engine/enginetest"},
		{"engine"},
		{"engine/incremental"},
		{"engine/incremental/internal"},
		{"engine/ingest"},
		{"engine/tabular"},
		{"engine/tabular/guard", "engine/tabular/workbook", "engine/tabular/internal"},
		{"engine/incremental/boundary"},
		{"engine/exec/affinity", "engine/exec/match", "engine/exec/operator"},
		{"engine/exec/population", "engine/exec/rows", "engine/exec/groupby"},
		{"engine/exec/eval", "engine/enginetest/oracle"},
		{"engine/exec/eventindex"},
		{"engine/enginetest/evaltest"},
		{"engine/exec/answer"},
		{"engine/exec/vector"},
		{"engine/exec/aggregate", "engine/exec/order", "engine/exec/cache", "engine/exec/lookup", "engine/internal/scan"},
		{"engine/exec/gather", "engine/exec/internal/bycontact", "engine/exec/internal/hashtable", "engine/internal/idorder", "engine/internal/nodecodes", "engine/tabular/rowtext"},
		{"engine/scalar"},
		{"engine/exec/internal/pairtable", "engine/scalar/exact", "engine/internal/digits", "engine/internal/stoppable", "engine/internal/recycle", "engine/reserve", "engine/internal/sequence", "engine/scalar/text", "engine/incremental/transition"},
		{"engine/exec/wire"},
	}},
	{"Language", "turns text into a checked plan", []floor{
		{"query/manual"},
		{"query/write", "query/relational", "query/upgrade"},
		{"query/internal/oneplan"},
		{"query/bind", "query/complete", "query/lint", "query/parse", "query/views"},
		{"query/internal/unnest"},
		{"query/names", "query/period"},
		{"query/typing"},
		{"query/phrase", "query/english"},
		{"query/print", "query/formula"},
		{"query/lex", "query/plan", "query/calendar", "query/tree"},
		{"query/ast"},
		{"query/diag", "query/fastpath", "query/chars", "query/pattern"},
	}},
	{"Storage", "columns and events in memory", []floor{
		{"storage"},
		{"storage/tile", "storage/member"},
		{"storage/column", "storage/change", "storage/bitmap"},
		{"storage/internal/textpack", "storage/internal/intpack"},
		{"storage/kernel", "storage/slab", "storage/section"},
		{"storage/schema", "storage/internal/splitmix"},
		{"storage/testnet", "storage/testseed", "storage/testtext"},
	}},
}

// clusterFolders orders the folders of cluster from the top down. Nothing in a folder imports anything in an earlier one, so the
// folders alone show the layers.
var clusterFolders = []string{
	"clustertest", "server", "httpd", "flightd", "api", "intake", "marketing", "node", "live", "catalog", "backup", "replica",
	"transport", "webhook", "listener", "client", "protocol", "auth", "admission", "internal",
}

// placeOf returns the layer and the floor of the longest listed folder that holds a package. Floors are numbered
// through all layers. Both numbers are -1 if no folder holds it.
func placeOf(dir string) (layerNumber, floorNumber int) {
	layerNumber, floorNumber = -1, -1
	longest := ""
	floorsAbove := 0
	for i, l := range layers {
		for j, folders := range l.floors {
			for _, folder := range folders {
				if under(dir, folder) && len(folder) > len(longest) {
					longest = folder
					layerNumber, floorNumber = i, floorsAbove+j
				}
			}
		}
		floorsAbove += len(l.floors)
	}
	return layerNumber, floorNumber
}

func floorOf(dir string) int {
	_, number := placeOf(dir)
	return number
}
