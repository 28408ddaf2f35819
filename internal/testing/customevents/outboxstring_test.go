package customevents

import (
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/testdb"
)

func TestOutboxDataMayBeAStringOfJSON(t *testing.T) {
	t.Parallel()
	store := testdb.Store(t)
	r, bodies := startWithBot(t, store, `triggers:
  - {name: fix, on: {kinds: [ci.failed]}, when: 'event.data.branch == "main"', bot: agent, args: {job: "${event.data.job}"}}`)
	const data = `{"branch":"main","job":"lint"}`
	insertOutbox(t, store, failure(1, `{"branch":"topic","job":"test"}`), failure(2, data))
	awaitOutbox(t, store)
	r.idle()
	require.Len(t, bodies, 1)
	body := <-bodies
	require.Contains(t, body, `"job":"lint"`)
	require.Contains(t, body, `"data":`+strconv.Quote(data), "the bot gets the string")
}
