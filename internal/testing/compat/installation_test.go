package compat_test

import (
	"encoding/json"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/chaos"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/boardmongo"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// tokenText finds the token in the output of `tokens create`.
var tokenText = regexp.MustCompile(`trg_[\w-]+`)

// installation is a store that binaries of different versions serve. A recording has its JSON.
type installation struct {
	RecordedAt time.Time `json:"recorded_at"`
	SealKey    string    `json:"seal_key"`
	Token      string    `json:"token"`
	// MemberToken is set if the installation has a member.
	MemberToken string `json:"member_token,omitempty"`

	t *testing.T
	// Either mongo or the embedded store's file is set.
	mongo    *boardmongo.Store
	file     string
	extraEnv []string
	// explicit has replacements for each file. They set the fields whose defaults differ between the releases.
	explicit []string
	// replica gets the API calls.
	replica *chaos.Replica
}

// recording names the baselines of an installation. Its store is "file" or "mongo".
type recording struct {
	release
	folder, store string
}

func (r recording) name(suffix string) string { return r.folder + "/" + r.store + suffix }

// restore fills an installation as if it was recorded age ago, and checks that read finds all that the release found.
func restore[T any](in *installation, r recording, age time.Duration, read func(*testing.T, trigger.Store) T) T {
	t := in.t
	t.Helper()
	text, err := os.ReadFile(r.baseline(r.name(".json")))
	require.NoError(t, err)
	require.NoError(t, json.Unmarshal(text, in))
	shift := time.Since(in.RecordedAt).Truncate(time.Second) - age
	if r.store == "mongo" {
		in.mongo = restoreMongo(t, r.gunzip(t, r.name(".db.json.gz")), shift)
	} else {
		in.file = restoreFile(t, r.gunzip(t, r.name(".db.gz")), shift)
	}
	left := inspect(in, read)
	text, err = json.Marshal(left)
	require.NoError(t, err)
	var was, is any
	require.NoError(t, json.Unmarshal(r.gunzip(t, r.name(".dump.json.gz")), &was))
	require.NoError(t, json.Unmarshal(text, &is))
	require.Empty(t, lost("", was, is, shift))
	return left
}

// inspect reads an installation's store. No replica may serve an embedded store meanwhile.
func inspect[T any](in *installation, read func(*testing.T, trigger.Store) T) T {
	in.t.Helper()
	if in.mongo != nil {
		return read(in.t, in.mongo)
	}
	store, err := boardmem.Open(in.file)
	require.NoError(in.t, err)
	defer func() { require.NoError(in.t, store.Close()) }()
	return read(in.t, store)
}

// editedCopy copies a file of testdata, and returns the path of the copy. replacements are pairs of old and new text.
func (in *installation) editedCopy(name string, replacements ...string) string {
	t := in.t
	t.Helper()
	replacements = slices.Concat(in.explicit, replacements)
	text, err := os.ReadFile(filepath.Join("testdata", name))
	require.NoError(t, err)
	file := filepath.Join(t.TempDir(), "triggers.yaml")
	require.NoError(t, os.WriteFile(file, []byte(strings.NewReplacer(replacements...).Replace(string(text))), 0o600))
	return file
}

func (in *installation) storeFlags() []string {
	if in.mongo != nil {
		return []string{"--mongo-uri", testdb.URI(in.t), "--database", in.mongo.Database().Name()}
	}
	return []string{"--data", in.file}
}

// results returns the titles of the cards that the triggers have created.
func (in *installation) results() (titles []string) {
	var page struct{ Items []struct{ Title string } }
	in.call(http.MethodGet, "cards?board=results", "", &page)
	for _, card := range page.Items {
		titles = append(titles, card.Title)
	}
	return titles
}

// awaitResults waits until the results include the titles. That can take half a minute, so it polls less often than wait.Until.
func (in *installation) awaitResults(titles []string) {
	in.t.Helper()
	missing := slices.Clone(titles)
	deadline := time.After(wait.Deadline)
	for len(missing) > 0 {
		select {
		case <-time.After(time.Second):
		case <-deadline:
			require.FailNow(in.t, "timed out", "the results lack %q", missing)
		}
		results := in.results()
		missing = slices.DeleteFunc(missing, func(title string) bool { return slices.Contains(results, title) })
	}
}

type waitingLaunch struct {
	ID    string
	DueAt time.Time `json:"not_before"`
}

func (in *installation) waiting() []waitingLaunch {
	var page struct{ Items []waitingLaunch }
	in.call(http.MethodGet, "effects?state=waiting", "", &page)
	return page.Items
}

func (in *installation) env() []string {
	return append([]string{"TRIGGERD_SEAL_KEY=" + in.SealKey, "TRIGGERD_MONGO_URI="}, in.extraEnv...)
}

func (in *installation) serve(binary, name string) {
	in.replica = chaos.ServeBinary(in.t, binary, in.env(), name, in.storeFlags()...)
}

// run runs a command on the store. It must succeed.
func (in *installation) run(binary string, args ...string) string {
	in.t.Helper()
	out, stderr, code := chaos.RunBinary(in.t, binary, in.env(), slices.Concat(args, in.storeFlags())...)
	require.Zero(in.t, code, "%v: %s%s", args, out, stderr)
	return out
}

// command runs a command through the replica. It must succeed.
func (in *installation) command(binary string, args ...string) string {
	in.t.Helper()
	env := append(in.env(), "TRIGGERD_SERVER=http://"+in.replica.Addr, "TRIGGERD_TOKEN="+in.Token)
	out, stderr, code := chaos.RunBinary(in.t, binary, env, args...)
	require.Zero(in.t, code, "%v: %s%s", args, out, stderr)
	return out
}

// apply runs this version's `apply` through the replica. It must succeed.
func (in *installation) apply(args ...string) {
	in.t.Helper()
	in.command(chaos.Binary, append([]string{"apply"}, args...)...)
}

// call calls an operation of the tenant, which must succeed. into may be nil.
func (in *installation) call(method, path, body string, into any) {
	t := in.t
	t.Helper()
	request, err := http.NewRequestWithContext(t.Context(), method, "http://"+in.replica.Addr+"/v1/tenants/acme/"+path, strings.NewReader(body))
	require.NoError(t, err)
	request.Header.Set("Authorization", "Bearer "+in.Token)
	request.Header.Set("Content-Type", "application/json")
	if method == http.MethodPut {
		request.Header.Set("If-Match", "*")
	}
	response, err := http.DefaultClient.Do(request)
	require.NoError(t, err)
	defer func() { _ = response.Body.Close() }()
	text, err := io.ReadAll(response.Body)
	require.NoError(t, err)
	require.Less(t, response.StatusCode, http.StatusMultipleChoices, "%s %s: %s", method, path, text)
	if into != nil {
		require.NoError(t, json.Unmarshal(text, into))
	}
}
