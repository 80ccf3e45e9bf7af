package source_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/intake/source/tracking"
	"github.com/musterdb/muster/storage/testseed"
)

// groupStory returns the messages of one contact in the order of their times, and a condition for what they leave in that order.
func groupStory(r *rand.Rand, contact string, traits []string) (messages []string, outcome string) {
	var group int
	tests := map[string]string{}
	for step := range 2 + r.IntN(5) {
		if next := 1 + r.IntN(1+r.IntN(3)); next != group {
			group = next
			for _, trait := range traits {
				tests[trait] = "IS NULL"
			}
		}
		var members []string
		for _, trait := range traits {
			switch draw := r.IntN(5); {
			case draw < 2:
				members = append(members, fmt.Sprintf("%q:%d", trait, step))
				tests[trait] = fmt.Sprint("= ", step)
			case draw == 2:
				members = append(members, fmt.Sprintf("%q:null", trait))
				tests[trait] = "IS NULL"
			}
		}
		id := []string{"", fmt.Sprint(contact, "/", step)}[r.IntN(2)]
		at := time.UnixMilli(early + int64(step)).UTC().Format(time.RFC3339Nano)
		messages = append(messages, fmt.Sprintf(`{"type":"group","userId":%q,"messageId":%q,"timestamp":%q,"groupId":"g%d","traits":{%s}}`,
			contact, id, at, group, strings.Join(members, ",")))
	}
	outcome = fmt.Sprintf("id = '%s' AND group_id = 'g%d'", contact, group)
	for _, trait := range traits {
		outcome += fmt.Sprintf(" AND group_%s %s", trait, tests[trait])
	}
	return messages, outcome
}

func (f *fixture) trackThrough(through int, messages ...string) {
	request, err := tracking.Read(`{"batch":[`+strings.Join(messages, ",")+`]}`, "")
	if err == nil {
		err = tracking.Store(f.Context(), f.cluster.Service(through).Sources(), f.source(), request, f.writer.Now())
	}
	if err != nil {
		f.Error(err)
	}
}

// TestGroupMessagesInAnyOrder gives each contact a trait of its own, whose attribute is created in the middle of the story.
func TestGroupMessagesInAnyOrder(t *testing.T) {
	f := start(t, "CREATE SOURCE s TRACKING", "CREATE ATTRIBUTE group_declared INT")
	r := rand.New(rand.NewPCG(testseed.Draw(t), 1))
	for i := range 60 {
		contact := fmt.Sprint("c", i)
		messages, outcome := groupStory(r, contact, []string{"declared", contact})
		messages = append(messages, messages[r.IntN(len(messages))])
		r.Shuffle(len(messages), func(i, j int) { messages[i], messages[j] = messages[j], messages[i] })
		for batch := range slices.Chunk(messages, []int{1, 2, len(messages)}[i%3]) {
			f.trackThrough(0, batch...)
		}
		f.ask("CREATE ATTRIBUTE IF NOT EXISTS group_" + contact + " INT")
		f.want("COUNT "+outcome, "1")
	}
}

// TestGroupMessagesBeforeALogin has a visitor send the later part of a story, or the earlier part.
func TestGroupMessagesBeforeALogin(t *testing.T) {
	f := start(t, "CREATE SOURCE s TRACKING")
	f.trackThrough(0, `{"type":"group","userId":"first","groupId":"g1","traits":{"plan":1,"seats":1}}`)
	r := rand.New(rand.NewPCG(testseed.Draw(t), 1))
	for i := range 80 {
		contact := fmt.Sprint("c", i)
		messages, outcome := groupStory(r, contact, []string{"plan", "seats"})
		cut := r.IntN(len(messages))
		for k := range messages {
			if (k < cut) == (i%2 == 0) {
				messages[k] = strings.Replace(messages[k], "userId", "anonymousId", 1)
			}
		}
		r.Shuffle(len(messages), func(i, j int) { messages[i], messages[j] = messages[j], messages[i] })
		late := len(messages) - i/2%2
		f.trackThrough(0, messages[:late]...)
		f.trackThrough(0, append(messages[late:], fmt.Sprintf(`{"type":"identify","userId":%q,"anonymousId":%[1]q}`, contact))...)
		f.want("COUNT "+outcome, "1")
	}
}

func TestGroupMessagesThroughAllNodesAtOnce(t *testing.T) {
	const nodes = 3
	f := startNodes(t, nodes, "CREATE SOURCE s TRACKING")
	f.trackThrough(0, `{"type":"group","userId":"first","groupId":"g1","traits":{"declared":1,"seats":1}}`)
	for i := range nodes {
		f.must(f.cluster.Node(i).SyncCatalog(t.Context()))
	}
	r := rand.New(rand.NewPCG(testseed.Draw(t), 1))
	for i := range 20 {
		messages, outcome := groupStory(r, fmt.Sprint("c", i), []string{"declared", "seats"})
		var senders sync.WaitGroup
		for k, message := range messages {
			senders.Go(func() { f.trackThrough(k%nodes, message) })
		}
		senders.Wait()
		f.want("COUNT "+outcome, "1")
	}
}
