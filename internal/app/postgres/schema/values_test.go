package schema_test

import (
	"strings"
	"testing"
	"unicode"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/testpg"
	"github.com/triggerd/triggerd/pkg/tracker"
)

func (r *rig) leftOut() []string {
	r.t.Helper()
	return testpg.Values[string](r.reader, "select kind || ': ' || message from triggerd.left_out_values()")
}

// newLooseRig has cards whose labels, assignee, column and link are any texts.
func newLooseRig(t *testing.T) *rig {
	t.Helper()
	r := newRig(t, 1)
	r.owner.Do(`alter table task add tags text[], add owner text, add link text, add stage text;
		select triggerd.define('cards', 'select t.id, b.team_id as tenant, b.id as board, coalesce(stage, t.list_id::text) as column_id, t.title,
		  tags as labels, array[owner] as assignees, link as url, owner as author
		  from task t join list l on l.id = t.list_id join board b on b.id = l.board_id')`)
	r.drain()
	return r
}

func TestValues_ThatTriggerdRejectsAreLeftOutAndReported(t *testing.T) {
	t.Parallel()
	r := newLooseRig(t)
	for set, field := range map[string]string{
		"owner = ''":                         "",
		"owner = ' '":                        "assignees",
		"owner = '@'":                        "assignees",
		"owner = E'a\\nb'":                   "assignees",
		"owner = chr(133) || 'b'":            "assignees",
		"owner = chr(160)":                   "assignees",
		"owner = repeat('é', 128)":           "assignees",
		"tags = '{Bug, bug}'":                "labels",
		"tags = '{Ärger, ärger}'":            "labels",
		"tags = '{straße, STRASSE}'":         "labels",
		"tags = array['é', 'e' || chr(769)]": "labels",
		"tags = array['a', 'a ']":            "labels",
		"tags = array(select n::text from generate_series(1, 5000) n)": "labels",
		"link = 'https://app.example/a?b=%zz#c'":                       "",
		"link = 'http://[::1]:8080'":                                   "",
		"link = 'javascript:alert(1)'":                                 "url",
		"link = 'https://u:p@app.example/'":                            "url",
		"link = 'https://app.example/a' || chr(160)":                   "url",
		"link = 'https://app.example/a' || chr(8203)":                  "url",
		"link = 'https://app.example/?a#100%'":                         "url",
		"link = 'https://app.example/a b'":                             "url",
		"link = 'https://app.example/%zz'":                             "url",
		"link = 'https://app.example/${x}'":                            "url",
	} {
		r.app.As("ann", func() { r.app.Do("update task set list_id = " + r.team.Review + ", " + set) })
		changes := r.changes()
		require.Len(t, changes, 1, set)
		require.Equal(t, r.team.Review, changes[0].Move, set)
		if field == "" {
			require.Empty(t, r.leftOut(), set)
		} else {
			require.Contains(t, strings.Join(r.leftOut(), ""), field+" must", set)
		}
		r.app.Do("select triggerd.import(card => $1)", r.card)
		require.Equal(t, []string{"import"}, kinds(r.changes()), set)
		r.app.Do("update task set list_id = $1, owner = null, tags = null, link = null", r.team.Todo)
		r.drain()
		require.Empty(t, r.leftOut(), set)
	}

	r.app.Do("update task set stage = 'In progress', title = 'Renamed'")
	require.Equal(t, []content{{Title: "Renamed"}}, r.changes())
	require.Contains(t, r.leftOut()[0], "column_id must")
	r.app.As("a line\nbreak", func() { r.app.Do("update task set stage = 'doing'") })
	require.Equal(t, []content{{Move: "doing"}}, r.changes())
	require.Contains(t, r.leftOut()[0], "actor must")
}

func TestValues_BeyondTheLimitReplaceNoLabelAndSurviveAResult(t *testing.T) {
	t.Parallel()
	r := newLooseRig(t)
	r.app.Do("update task set tags = array(select n::text from generate_series(101, 200) n)")
	r.drain()
	r.app.Do("update task set tags = '100'::text || tags")
	require.Empty(t, r.changes())
	handler, result := r.beginReceiving(r.launch(r.card, func(l *launch) { l.State.Column = r.team.Done }))
	require.JSONEq(t, `{"key": "`+r.card+`", "move": "`+r.team.Done+`"}`, result)
	handler.Do("update task set list_id = " + r.team.Done + "; commit")
	r.app.Do("update task set tags = array_remove(tags, '200')")
	require.Equal(t, []content{{AddLabels: []string{"100"}, RemoveLabels: []string{"200"}}}, r.changes())
	require.Empty(t, r.leftOut())
}

func TestValues_OfABoardAreLeftOutAndReported(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	for columns, want := range map[string]string{
		`'[{"id": 1, "name": 7}, {"id": "a b"}]'::jsonb as columns`:                           `"columns": [{"id": "1", "name": "7"}]`,
		`'[{"id": "Bo"}, {"id": "@bo"}, {"id": ""}, 5]'::jsonb as people`:                     `"people": [{"id": "Bo"}]`,
		`'[{"id": "a", "color": "red", "terminal": true}]'::jsonb as labels`:                  `"labels": [{"id": "a", "terminal": true}]`,
		`'{"id": "a"}'::jsonb as labels`:                                                      `"labels": []`,
		`array(select jsonb_build_object('id', n) from generate_series(1, 1001) n) as labels`: `{"id": "1000"}]`,
		`'/tasks/{key}' as card_url, 'Work' as title`:                                         `"title": "Work"`,
	} {
		r.owner.Do("select triggerd.define('boards', $1)", "select id, team_id as tenant, "+columns+" from board")
		r.drain()
		require.Contains(t, string(r.boards[place{r.team.ID, r.team.Board}]), want)
		require.Len(t, r.leftOut(), 1, columns)
	}
	r.owner.Do(`select triggerd.define('boards', $$select id, team_id as tenant, 'https://app.example/{key}' as card_url, '{}'::jsonb[] as labels from board$$)`)
	r.drain()
	require.Contains(t, string(r.boards[place{r.team.ID, r.team.Board}]), `"labels": []`, "an empty list is no absent one")
	require.NotContains(t, string(r.boards[place{r.team.ID, r.team.Board}]), "people")
	require.Empty(t, r.leftOut())
}

func TestAdvice_NamesValuesThatStandForNone(t *testing.T) {
	t.Parallel()
	r := newLooseRig(t)
	r.app.Do("update task set owner = '0'")
	r.drain()
	require.Contains(t, r.adviceCodes(), "unlisted_id")

	r = newRig(t, 1)
	require.NotContains(t, r.adviceCodes(), "epoch_date")
	r.app.Do("update task set due_at = to_timestamp(0)")
	r.drain()
	require.Contains(t, r.adviceCodes(), "epoch_date")
}

func TestValues_HaveNoCharacterInALinkThatTriggerdRejects(t *testing.T) {
	t.Parallel()
	var rejected []int32
	for r := rune(1); r <= unicode.MaxRune; r++ {
		if unicode.IsSpace(r) || !tracker.IsText(r) {
			rejected = append(rejected, r)
		}
	}
	require.NotEmpty(t, rejected)
	owner := testpg.Kanban(t).Connect(t, testpg.Owner)
	require.Empty(t, testpg.Values[int](owner, "select r from unnest($1::integer[]) r where triggerd.is_url('https://app.example/' || chr(r))", rejected))
}
