package kanbanpostgres_test

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAListCanBeMarkedAsFinished(t *testing.T) {
	t.Parallel()
	e := start(t)
	e.write(http.MethodPut, "boards/website", `{"lists": [
		{"_id": "todo", "name": "To do"}, {"_id": "review", "name": "Review", "isDone": true}, {"_id": "done", "name": "Done"},
		{"name": "Shipped", "isDone": true}, {"name": "Ideas"}]}`)
	e.awaitRows("select name from list where board_id = 'website' and is_done order by position", "Review", "Done", "Shipped")

	status, page := e.send(http.MethodGet, "/teams/northwind", "", http.Header{"X-User": {"u1"}})
	require.Equal(t, http.StatusOK, status, page)
	require.Regexp(t, `"Shipped", *"isDone" *: *true`, page)
}
