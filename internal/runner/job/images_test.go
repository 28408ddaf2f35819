package job

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"path"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider/gitea"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestImages(t *testing.T) {
	t.Parallel()
	const png = "\x89PNG\r\n\x1a\n"
	storage := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprint(w, png, "stored", r.Header.Get("Authorization"))
	}))
	defer storage.Close()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch name := path.Base(r.URL.Path); {
		case r.Header.Get("Authorization") != "token secret", name == "gone":
			http.NotFound(w, r)
		case name == "moved":
			http.Redirect(w, r, storage.URL, http.StatusFound)
		case name == "log":
			fmt.Fprint(w, "text")
		case name == "huge":
			fmt.Fprint(w, png, strings.Repeat("x", imageMaxBytes))
		default:
			fmt.Fprint(w, png, name)
		}
	}))
	defer server.Close()
	f := gitea.Gitea.Publisher(server.URL)
	f.Token().Set("secret", "a test")
	files := server.URL + "/attachments/"
	j := storyJob(t)
	j.Attachments = f
	j.Run.Card.External.URL = server.URL + "/octo/hello/issues/1"
	j.Run.Card.Body = fmt.Sprintf("![](/attachments/body) %s/attachments/other %s/api/v1/user %s../api/v1/user", storage.URL, server.URL, files)
	j.Run.Event.Story.Entries = []trigger.StoryEntry{
		{Kind: trigger.StoryResult, Bot: "coder", Text: files + "result"},
		{Kind: trigger.StoryAnswer, By: "mona", Question: files + "question", Text: fmt.Sprintf("%[1]smoved, %[1]slog %[1]shuge %[1]sgone.", files)},
	}
	download := func(prompt string) (contents []string, notes string) {
		images, sentences, err := j.Images(t.Context(), prompt)
		require.NoError(t, err)
		for _, image := range images {
			contents = append(contents, strings.TrimPrefix(string(image.Data), png))
		}
		return contents, strings.Join(sentences, " ")
	}
	got, notes := download(j.Prompt())
	require.Equal(t, []string{"body", "stored"}, got)
	require.Regexp(t, "gone is left out.* 404.*huge is left out: it is too large.*log is left out: it is no PNG", notes)

	j.Run.Card.Author.Outsider = true
	got, _ = download(j.Prompt())
	require.Equal(t, []string{"stored"}, got)
	j.Run.Card.Author.Approved = true
	got, _ = download(j.Prompt())
	require.Equal(t, []string{"body", "stored"}, got)

	for n := range imagesMax + 2 {
		j.Heard = append(j.Heard, trigger.Reply{By: "mona", Text: fmt.Sprint(files, n)})
	}
	got, notes = download(PromptOf(j.Heard))
	require.Equal(t, strings.Fields("2 3 4 5 6 7 8 9 10 11"), got)
	require.Equal(t, "Only the last 10 of 12 attachments were downloaded.", notes)
}
