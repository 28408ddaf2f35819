package pages_test

import (
	"encoding/json"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/testing/browser"
	"github.com/triggerd/triggerd/internal/testing/chaos"
	"github.com/triggerd/triggerd/internal/testing/freeport"
	"github.com/triggerd/triggerd/internal/testing/inputs"
	"github.com/triggerd/triggerd/internal/testing/npm"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/internal/testing/wait"
)

// kanban is docs/examples/kanban beside a server, as `make kanban` starts them.
type kanban struct {
	*site
	appURL string
	// team is the seeded customer, and user is its first member.
	team, user string
	// cardAddress matches the address of one of the team's cards in the application, also in Slack's escaping.
	cardAddress *regexp.Regexp
}

// kanbanData is what the application's own page shows.
type kanbanData struct {
	Cards []struct {
		ID    string `json:"_id"`
		Title string
	}
	Comments []struct{ Text string }
}

func startKanban(t *testing.T) *kanban {
	t.Helper()
	const dir = "docs/examples/kanban"
	inputs.Files(t, dir)
	address := freeport.Address(t)
	k := &kanban{site: &site{URL: "http://" + address}, appURL: "http://" + freeport.Address(t)}
	database := "TRIGGERD_DATABASE=" + testdb.Name(t)
	env := []string{"TRIGGERD_MONGO_URI=" + testdb.URI(t), database, "TRIGGERD_SEAL_KEY=" + strings.Repeat("A", 43) + "="}
	token, stderr, code := chaos.Run(t, env, "tokens", "create", "kanban", "--role", "admin")
	require.Zero(t, code, stderr)
	k.Token = strings.TrimSpace(token)
	k.Replica = chaos.Serve(t, env, "kanban", "--listen", address, "--public-url", k.URL, "--member-networks", "127.0.0.0/8",
		"--member-limits", "triggers=50,bots=10,runs_per_month=10000", "--application-name", "Kanban", "--application-url", k.appURL+"/?team=${tenant}")

	node := exec.CommandContext(t.Context(), npm.Node(t), filepath.Join(inputs.Root, dir, "main.js"))
	node.Env = []string{
		"NODE_PATH=" + npm.KanbanModules(t), "MONGO_URI=" + testdb.URI(t), "APP_DATABASE=" + testdb.Name(t), "APP_URL=" + k.appURL,
		"TRIGGERD_URL=" + k.URL, "TRIGGERD_TOKEN=" + k.Token, "MASTER_SECRET=a secret of the test", database,
	}
	node.Stderr = os.Stderr
	stdout, err := node.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, node.Start())
	t.Cleanup(func() { _ = node.Wait() })
	_, err = stdout.Read(make([]byte, 1024))
	require.NoError(t, err, "the application prints its address after it has sent its cards")

	var teams []struct {
		ID      string `json:"_id"`
		Members []struct {
			ID string `json:"_id"`
		}
	}
	k.read(t, "/teams", &teams)
	k.team = teams[0].ID
	k.user = teams[0].Members[0].ID
	k.cardAddress = regexp.MustCompile(regexp.QuoteMeta(k.appURL+"/?team="+k.team) + `&(amp;)?card=[0-9a-f]{24}`)
	wait.Until(t, "the import", func() bool {
		var cards api.Page[json.RawMessage]
		_, err := k.api(t).Get(t.Context(), "/v1/tenants/"+k.team+"/cards", nil, &cards)
		return err == nil && len(cards.Items) == len(k.data(t).Cards)
	})
	return k
}

// read decodes a response of the application.
func (k *kanban) read(t *testing.T, path string, into any) {
	t.Helper()
	response, err := http.Get(k.appURL + path)
	require.NoError(t, err)
	defer func() { _ = response.Body.Close() }()
	body, err := io.ReadAll(response.Body)
	require.NoError(t, err)
	require.Equal(t, http.StatusOK, response.StatusCode, string(body))
	require.NoError(t, json.Unmarshal(body, into))
}

func (k *kanban) data(t *testing.T) (data kanbanData) {
	t.Helper()
	k.read(t, "/teams/"+k.team+"?user="+k.user, &data)
	return data
}

// A user goes from the application to the editor and back, and sees the results of both offered actions.
func TestPicturesOfTheKanbanExample(t *testing.T) {
	t.Parallel()
	k := startKanban(t)
	p := browser.Open(t, k.appURL)
	p.Allow("favicon")
	triggers := "/w/" + k.team + "/triggers"
	begin := func(column, action string) {
		p.Go(k.URL + triggers + "/new")
		p.Fill("What happens", "a card enters")
		p.Count(1, "[name='on.to']")
		p.Fill("Column", column)
		p.Fill("What it does", action)
	}
	save := func() {
		p.See("#says", "would have fired")
		p.Click("button.main", "Save")
		p.At(triggers)
	}
	move := func(card, list string) {
		drag := p.Lift(".card", card)
		drag.Over(".list h3", list)
		drag.Drop()
	}

	move("Speed up the search", "Done")
	k.awaitInTriggerd(t, "Speed up the search", 2)
	p.Click("a", "Automations")
	p.At(triggers)
	begin("Done", "Create a card")
	p.Fill("Title", "Announce ‹title›")
	p.Fill("Board", "Website")
	p.Fill("List", "To do")
	save()
	begin("Review", "Archive the card")
	save()

	p.Look(browser.Look{Name: "banner", Width: 1160, Height: 544})
	p.Go(k.URL + triggers + "/m-done-create-card")
	p.See("#cards", "Speed up the search")
	p.See(".live", "Live")
	keepPicture(t, p, "customer")

	p.Look(browser.Light)
	p.Click("#cards a", "Speed up the search")
	p.See("dialog", "Assignees")
	p.Go(k.URL + triggers)
	p.Click("a", "Kanban")
	move("Draw the new icons", "Done")
	p.See(".list:first-child .card", "Announce Draw the new icons")
	move("Write the pricing page", "Review")
	p.See(".archive .card", "Write the pricing page")
}
