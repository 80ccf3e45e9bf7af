// Package stories is test data for identity resolution: five ways in which a visitor becomes a known contact, as requests to /v1/batch with
// the expected result. Tests on one node and on a cluster share them. A test calls [People], sends each person's requests with
// [Person.Tell], and compares the answer to [Query] with [Outcome].
package stories

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"
)

// Query is the statement whose expected answer Outcome returns.
const Query = "SELECT id, count(viewed) FROM contacts ORDER BY id"

// Person is one story with ids of its own.
type Person struct {
	steps  [][]string     // the bodies of a step are sent at the same moment
	events map[string]int // that each contact has in the end
}

// People returns the given number of people for each of the five stories.
func People(each int, begin time.Time) (all []Person) {
	for i := range each {
		for story := range 5 {
			all = append(all, person(story, fmt.Sprintf("%d-%04d", story+1, i), begin))
		}
	}
	return all
}

func person(story int, name string, begin time.Time) Person {
	user, second := "u"+name, "v"+name
	count := 0
	message := func(members string) string {
		count++
		at := begin.Add(time.Duration(count) * time.Second).UTC().Format(time.RFC3339)
		return fmt.Sprintf(`{"batch":[{%s,"anonymousId":"d%s","messageId":"%[2]s/%d","timestamp":%q}]}`, members, name, count, at)
	}
	view := func() string { return message(`"type":"track","event":"Viewed"`) }
	login := func(as string) string { return message(`"type":"identify","userId":"` + as + `"`) }
	inTurn := func(bodies ...string) [][]string { return slices.Collect(slices.Chunk(bodies, 1)) }
	switch story {
	case 0: // browses, then logs in
		return Person{inTurn(view(), view(), login(user), message(`"type":"track","event":"Viewed","userId":"`+user+`"`)), map[string]int{user: 3}}
	case 1: // the server identifies, and the page stays anonymous
		return Person{inTurn(view(), login(user), view(), view()), map[string]int{user: 3}}
	case 2: // events and login at the same moment
		return Person{[][]string{{view(), view(), login(user), view()}}, map[string]int{user: 3}}
	case 3: // an anonymous request is repeated after the login
		again := view()
		return Person{inTurn(again, login(user), again), map[string]int{user: 1}}
	}
	// A second person uses the device without a new id. What they do before their login goes to the first, whose login and first
	// event come once more.
	first, firstLogin := view(), login(user)
	return Person{inTurn(first, firstLogin, view(), login(second), firstLogin, first, view()), map[string]int{user: 2, second: 1}}
}

// Tell sends the requests of a person. send must return only when its body was accepted.
func (p Person) Tell(send func(body string)) {
	for _, step := range p.steps {
		var wg sync.WaitGroup
		for _, body := range step {
			wg.Go(func() { send(body) })
		}
		wg.Wait()
	}
}

// Outcome returns the expected answer to Query, as CSV without a header, once all requests are sent and all merges have finished.
func Outcome(people []Person) string {
	var rows []string
	for _, p := range people {
		for id, events := range p.events {
			rows = append(rows, fmt.Sprintf("%s,%d", id, events))
		}
	}
	slices.Sort(rows)
	return strings.Join(rows, "\n")
}
