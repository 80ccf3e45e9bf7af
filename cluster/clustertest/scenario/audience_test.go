package scenario_test

import (
	"crypto/md5"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/webhook"
	"github.com/musterdb/muster/storage/testseed"
)

// audiences stands in for a list of Mailchimp's Marketing API 3.0 and a custom audience of Meta's Marketing API. It keeps their
// members, and refuses what the descriptions of those refuse.
type audiences struct {
	mu       sync.Mutex
	statuses map[string]string // of Mailchimp's members, by the MD5 of the address; "forgotten" after a permanent deletion
	hashes   map[string]bool   // of Meta's members
	requests int
	refused  []string
}

var (
	addressText = regexp.MustCompile(`^[^@\s]+@[^@\s]+$`)
	sha256Text  = regexp.MustCompile(`^[0-9a-f]{64}$`)
)

func (a *audiences) handler() http.Handler {
	mux := http.NewServeMux()
	handle := func(pattern string, do func(*http.Request) int) {
		mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) { w.WriteHeader(a.serve(r, do)) })
	}
	const member = "/3.0/lists/LIST_ID/members/{hash}"
	handle("PUT "+member, a.putMember)
	handle("DELETE "+member, a.archiveMember)
	handle("POST "+member+"/actions/delete-permanent", a.forgetMember)
	handle("POST /v27.0/AUDIENCE_ID/users", a.changeUsers)
	handle("DELETE /v27.0/AUDIENCE_ID/users", a.changeUsers)
	handle("/", func(*http.Request) int { return http.StatusBadRequest })
	return mux
}

func (a *audiences) serve(r *http.Request, do func(*http.Request) int) (status int) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.requests++
	_, key, _ := r.BasicAuth()
	loggedIn := key == "API_KEY"
	if strings.HasPrefix(r.URL.Path, "/v27.0/") {
		loggedIn = r.Header.Get("Authorization") == "Bearer ACCESS_TOKEN"
	}
	switch {
	case !loggedIn:
		status = http.StatusUnauthorized
	case a.requests%25 == 3:
		return http.StatusTooManyRequests
	default:
		status = do(r)
	}
	if status == http.StatusBadRequest || status == http.StatusUnauthorized {
		a.refused = append(a.refused, fmt.Sprint(status, " ", r.Method, " ", r.URL.Path))
	}
	return status
}

// readBody refuses unknown members.
func readBody(r *http.Request, into any) bool {
	body := json.NewDecoder(r.Body)
	body.DisallowUnknownFields()
	return r.Header.Get("Content-Type") == "application/json" && body.Decode(into) == nil
}

func md5Of(address string) string {
	return fmt.Sprintf("%x", md5.Sum([]byte(strings.ToLower(address))))
}

func (a *audiences) putMember(r *http.Request) int {
	var member struct {
		Address     string `json:"email_address"`
		StatusIfNew string `json:"status_if_new"`
		Status      string `json:"status"`
	}
	statuses := []string{"subscribed", "unsubscribed", "cleaned", "pending", "transactional"}
	hash := r.PathValue("hash")
	if !readBody(r, &member) || !addressText.MatchString(member.Address) || md5Of(member.Address) != hash || a.statuses[hash] == "forgotten" ||
		!slices.Contains(statuses, member.StatusIfNew) || member.Status != "" && !slices.Contains(statuses, member.Status) {
		return http.StatusBadRequest
	}
	if a.statuses[hash] == "" {
		a.statuses[hash] = member.StatusIfNew
	} else if member.Status != "" {
		a.statuses[hash] = member.Status
	}
	return http.StatusOK
}

func (a *audiences) archiveMember(r *http.Request) int {
	switch a.statuses[r.PathValue("hash")] {
	case "", "forgotten":
		return http.StatusNotFound
	case "archived":
		return http.StatusMethodNotAllowed
	}
	a.statuses[r.PathValue("hash")] = "archived"
	return http.StatusNoContent
}

func (a *audiences) forgetMember(r *http.Request) int {
	if a.statuses[r.PathValue("hash")] == "" {
		return http.StatusNotFound
	}
	a.statuses[r.PathValue("hash")] = "forgotten"
	return http.StatusNoContent
}

func (a *audiences) changeUsers(r *http.Request) int {
	var body struct {
		Payload struct {
			Schema string
			Data   []string
		}
	}
	if !readBody(r, &body) || body.Payload.Schema != "EMAIL_SHA256" || len(body.Payload.Data) == 0 || len(body.Payload.Data) > 10_000 ||
		slices.ContainsFunc(body.Payload.Data, func(hash string) bool { return !sha256Text.MatchString(hash) }) {
		return http.StatusBadRequest
	}
	for _, hash := range body.Payload.Data {
		if r.Method == http.MethodPost {
			a.hashes[hash] = true
		} else {
			delete(a.hashes, hash)
		}
	}
	return http.StatusOK
}

// differs says how the two lists differ from some addresses, or is empty.
func (a *audiences) differs(addresses []string) string {
	a.mu.Lock()
	defer a.mu.Unlock()
	subscribed := maps.Clone(a.statuses)
	maps.DeleteFunc(subscribed, func(_, status string) bool { return status != "subscribed" })
	for _, address := range addresses {
		if subscribed[md5Of(address)] == "" || !a.hashes[fmt.Sprintf("%x", sha256.Sum256([]byte(strings.ToLower(address))))] {
			return address + " is missing"
		}
	}
	if len(subscribed) != len(addresses) || len(a.hashes) != len(addresses) {
		return fmt.Sprintf("Mailchimp has %d members and Meta %d, want %d", len(subscribed), len(a.hashes), len(addresses))
	}
	return ""
}

// audienceRecipe follows docs/how-to/sync-an-audience.md.
type audienceRecipe struct {
	*clocked
	others *audiences
	blocks []string // the page's statements, with the address of the stand-in
}

func newAudienceRecipe(t *testing.T) *audienceRecipe {
	f := &audienceRecipe{clocked: newClocked(t), others: &audiences{statuses: map[string]string{}, hashes: map[string]bool{}}}
	server := httptest.NewServer(f.others.handler())
	t.Cleanup(server.Close)
	host := server.Listener.Addr().String()
	f.cfg.TriggerGuard, _ = webhook.NewGuard([]string{host})
	f.restart()
	page, err := os.ReadFile("../../../docs/how-to/sync-an-audience.md")
	if err != nil {
		t.Fatal(err)
	}
	// Every URL of the page is turned to the stand-in, whatever its host is.
	text := regexp.MustCompile(`https://([^@/]+@)?[^/]+`).ReplaceAllString(string(page), "http://${1}"+host)
	for _, block := range regexp.MustCompile("(?s)```sql\n(.*?)```").FindAllStringSubmatch(text, -1) {
		f.blocks = append(f.blocks, block[1])
	}
	return f
}

func (f *audienceRecipe) run(block int) {
	f.Helper()
	for statement := range strings.SplitSeq(strings.TrimSuffix(f.blocks[block], ";\n"), ";\n") {
		mustDo(f.T, f.s, statement)
	}
}

// await waits until the triggers have sent all, and then until both lists have exactly some addresses.
func (f *audienceRecipe) await(addresses []string) {
	f.Helper()
	for end := time.Now().Add(time.Minute); f.others.differs(addresses) != "" || f.lags(); time.Sleep(5 * time.Millisecond) {
		if time.Now().After(end) {
			f.Fatalf("%s; refused: %q\n%s", f.others.differs(addresses), f.others.refused, f.do("SHOW TRIGGERS"))
		}
	}
}

// lags says whether a trigger has yet to send a transition of listed. The test's clock stands, so it counts them.
func (f *audienceRecipe) lags() bool {
	for _, name := range []string{"mailchimp", "meta"} {
		if unread, err := f.node.UnreadTransitions(f.Context(), f.trigger(name)); err != nil || unread > 0 {
			return true
		}
	}
	return false
}

func TestAudienceRecipe(t *testing.T) {
	testseed.SkipIfQuick(t)
	t.Parallel()
	const setUp, triggers, firstMembers, followAddresses, forget, erase = 0, 1, 2, 3, 4, 5
	rng := rand.New(rand.NewPCG(testseed.Draw(t), 0))
	f := newAudienceRecipe(t)
	type person struct {
		address    string
		subscribes bool
	}
	people := map[string]person{}
	set := func(id string, p person) {
		people[id] = p
		f.do(fmt.Sprintf("UPSERT CONTACT '%s' SET email = ' %s', newsletter = %t", id, p.address, p.subscribes))
	}
	members := func() (addresses []string) {
		for _, p := range people {
			if p.subscribes {
				addresses = append(addresses, p.address)
			}
		}
		return addresses
	}
	set("anna", person{"Anna@Example.com", true})
	for i := range 6 {
		set(fmt.Sprint("c", i), person{fmt.Sprintf("first%d@example.com", i), i%3 > 0})
	}
	f.run(setUp)
	f.run(triggers)
	f.run(firstMembers)
	f.await(members())

	// People come, go and move while a trigger is paused and the server restarts. Each move takes a new address.
	f.do("PAUSE TRIGGER meta")
	for step := range 30 {
		id := fmt.Sprint("c", rng.IntN(9))
		p := people[id]
		if p.address == "" || rng.IntN(3) == 0 {
			p.address = fmt.Sprintf(`Ż"/?%d@example.com`, step)
		}
		p.subscribes = rng.IntN(3) > 0
		set(id, p)
	}
	f.restart()
	f.do("RESUME TRIGGER meta")
	for f.lags() {
		time.Sleep(5 * time.Millisecond)
	}
	f.pass(2 * time.Minute)
	f.run(followAddresses)
	f.await(members())

	f.run(forget)
	delete(people, "anna")
	f.await(members())
	f.shows("mailchimp_forgets | forgotten | active | 1 |")
	f.run(erase)
	f.others.mu.Lock()
	defer f.others.mu.Unlock()
	if status := f.others.statuses[md5Of("anna@example.com")]; status != "forgotten" || len(f.others.refused) > 0 {
		t.Errorf("the erased member is %q, and these were refused: %q", status, f.others.refused)
	}
}
