package api

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// goodSnapshot is a board change with an entry in each list.
const goodSnapshot = `{"board":"change-board","version":1,"columns":[{"id":"c1"}],"people":[{"id":"u1"}],"labels":[{"id":"l1"}]}`

// declare applies a snapshot to one of acme's boards.
func (b *bundle) declare(t *testing.T, change tracker.BoardChange) {
	t.Helper()
	_, err := engine.ApplyBoardChange(t.Context(), b.Mem, b.engine.Board, "acme", change)
	require.NoError(t, err)
}

// declaredList describes the people or the labels of a board. They have only four names, so pages end among namesakes.
func (b *bundle) declaredList(t *testing.T, list string, id func(i int) string) listOf {
	t.Helper()
	snapshot := tracker.BoardChange{Board: "of-" + list}
	send := func() {
		snapshot.Version++
		b.declare(t, snapshot)
	}
	return listOf{
		path: acme + "/boards/" + snapshot.Board + "/" + list, key: "id",
		row: func(i int) string {
			name := []string{"Mona", "mona", "Mona Lisa", ""}[i%4]
			snapshot.People = append(snapshot.People, tracker.BoardPerson{ID: id(i), Name: name})
			snapshot.Labels = append(snapshot.Labels, tracker.BoardLabel{ID: id(i), Name: name})
			send()
			return id(i)
		},
		touch: func(i int) {
			snapshot.People = slices.DeleteFunc(snapshot.People, func(p tracker.BoardPerson) bool { return p.ID == id(i) })
			snapshot.Labels = slices.DeleteFunc(snapshot.Labels, func(l tracker.BoardLabel) bool { return l.ID == id(i) })
			send()
		},
	}
}

// withLeaf returns a body with a value in one of its fields.
func withLeaf[T any](t *testing.T, body string, l leaf, value T) string {
	t.Helper()
	var tree map[string]any
	require.NoError(t, json.Unmarshal([]byte(body), &tree))
	text, err := json.Marshal(put(tree, l.path, value))
	require.NoError(t, err)
	return string(text)
}

// A snapshot's ids may be integers, so TestWalkBodies doesn't take them for texts.
func TestWalkIDsOfASnapshot(t *testing.T) {
	t.Parallel()
	b := setup(t)
	admin := b.token(t, "")
	for _, path := range []string{"board", "columns [0] id", "people [0] id", "labels [0] id"} {
		l := leaf{path: strings.Fields(path)}
		for _, value := range []string{`{"$ne":""}`, `[""]`, `""`, `1.5`, `true`, `"` + longText + `"`, `"x\u0000"`, `"\u001b[2J"`, `"x\u0085"`} {
			a := b.post(t, admin, acme+"/board-changes", withLeaf(t, goodSnapshot, l, json.RawMessage(value)))
			require.Equal(t, http.StatusUnprocessableEntity, a.Status, "%s, %s: %s", l.field(), value, a.Body)
			require.True(t, a.names(t, l.field()), "%s, %s: %s", l.field(), value, a.Body)
		}
	}
	assert.Equal(t, http.StatusNotFound, b.get(t, admin, acme+"/boards/change-board").Status)
}

// An application's own texts may have control characters, which are never stored.
func TestWalkTextsOfAnApplication(t *testing.T) {
	t.Parallel()
	b := setup(t)
	admin := b.token(t, "")
	b.board(t, "own", "todo")
	_, writes := b.operations(t)
	texts := 0
	for _, id := range []string{"change-board", "change-card"} {
		for _, l := range leaves(wholeDocument().Components.Schemas, writes[id].RequestBody.Content["application/json"].Schema, nil) {
			if l.schema.Extensions[replacesInvalid] == nil {
				continue
			}
			texts++
			name := fmt.Sprint("n", texts)
			send := func(path, body string) {
				a := b.post(t, admin, acme+path, body)
				require.Equal(t, http.StatusOK, a.Status, "%s %s: %s", id, l.field(), a.Body)
			}
			const text = "kept\x00\x1b[2J\u0085"
			const content = `{"board":"own","column":"todo"}`
			change := func(version int, fields string) string {
				return fmt.Sprintf(`{"key":%q,"version":%d%s}`, name, version, fields)
			}
			reads := []string{"/cards/key:" + name, "/cards/key:" + name + "/comments"}
			switch first := l.path[0]; {
			case id == "change-board":
				send("/board-changes", withLeaf(t, strings.Replace(goodSnapshot, "change-board", name, 1), l, text))
				reads = []string{"/boards/" + name, "/boards/" + name + "/people", "/boards/" + name + "/labels"}
			case first == "create" || first == "import":
				send("/card-changes", withLeaf(t, change(1, `,"`+first+`":`+content), l, text))
			default:
				send("/card-changes", change(1, `,"create":`+content))
				send("/card-changes", withLeaf(t, change(2, ""), l, text))
			}
			var stored strings.Builder
			for _, path := range reads {
				stored.WriteString(b.get(t, admin, acme+path).Body)
			}
			assert.Contains(t, stored.String(), "kept", "%s %s", id, l.field())
			assert.NotRegexp(t, `\\u00[018]|\x{85}`, stored.String(), "%s %s", id, l.field())
		}
	}
	require.Greater(t, texts, 10)
}
