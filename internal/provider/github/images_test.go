package github

import (
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider"
)

func TestAPrivateImageIsDownloadedByItsSignedLink(t *testing.T) {
	t.Setenv(provider.TokenEnv, "fine-grained")
	mux := http.NewServeMux()
	server := httptest.NewServer(mux)
	defer server.Close()
	assets := server.URL + "/user-attachments/assets/"
	mux.HandleFunc("GET /api/v3/", func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, "{}") })
	mux.HandleFunc("POST /api/v3/markdown", func(w http.ResponseWriter, r *http.Request) {
		var body struct{ Text, Mode, Context string }
		assert.NoError(t, json.NewDecoder(r.Body).Decode(&body))
		assert.Equal(t, "gfm octo/hello", body.Mode+" "+body.Context)
		source := assets + "gone"
		if body.Text == "![]("+assets+"shot)" {
			source = server.URL + "/signed?v=1&amp;jwt=signature"
		}
		_, _ = io.WriteString(w, `<p><img alt="" src="`+source+`"></p>`)
	})
	mux.HandleFunc("GET /signed", func(w http.ResponseWriter, r *http.Request) {
		assert.Empty(t, r.Header.Get("Authorization"))
		assert.Equal(t, "signature", r.URL.Query().Get("jwt"))
		_, _ = io.WriteString(w, "picture")
	})
	forge := newPublisher(server.URL)
	_, err := forge.SignIn(t.Context(), "octo/hello")
	require.NoError(t, err)

	data, err := forge.Download(t.Context(), assets+"shot", 3)
	require.NoError(t, err)
	require.Equal(t, "pic", string(data))
	_, err = forge.Download(t.Context(), assets+"gone", 3)
	require.EqualError(t, err, "GitHub responded with 404")
}
