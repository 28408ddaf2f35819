package githubapi

import (
	"sync"
	"time"
)

// acceptedFor is how long a client keeps to a reduced query. After that, it finds out whether the server was upgraded.
const acceptedFor = time.Hour

// acceptedQueries has the reduced texts that an older server accepts, by the texts that it rejects. Those are a few
// constants. A nil value remembers nothing.
type acceptedQueries struct {
	mu     sync.Mutex
	byText map[string]acceptedQuery
}

type acceptedQuery struct {
	text  string
	until time.Time
}

// of returns the text to send for a query.
func (a *acceptedQueries) of(text string) string {
	if a == nil {
		return text
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if reduced := a.byText[text]; time.Now().Before(reduced.until) {
		return reduced.text
	}
	return text
}

func (a *acceptedQueries) remember(text, reduced string) {
	if a == nil {
		return
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.byText == nil {
		a.byText = make(map[string]acceptedQuery)
	}
	a.byText[text] = acceptedQuery{reduced, time.Now().Add(acceptedFor)}
}
