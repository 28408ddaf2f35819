package call

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/runner/untrusted"
	"github.com/triggerd/triggerd/internal/text/lazyregexp"
	"github.com/triggerd/triggerd/internal/text/redact"
	"github.com/triggerd/triggerd/internal/text/secrets"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Do makes a call. Inside a run it masks secrets in the texts that it sends, because the server
// doesn't know the runner's variables.
func (a *APIClient) Do(ctx context.Context, r client.Request, out any) (http.Header, error) {
	if InRun() && r.Body != nil {
		masked, err := maskBody(r, RunSecrets())
		if err != nil {
			return nil, fmt.Errorf("mask secrets in the request: %w", err)
		}
		r.Body = masked
	}
	return a.Client.Do(ctx, r, out)
}

// RunSecrets returns the secrets that a command inside a run knows: its variables, and the environment files of its
// working directory, which an agent may quote.
func RunSecrets() []string {
	const maxBytes = 1 << 20
	known := secrets.OfEnviron()
	known.Add(ReportURLEnv, os.Getenv(ReportURLEnv))
	variants, _ := filepath.Glob(".env.*")
	for _, name := range append(variants, ".env") {
		target, _ := filepath.EvalSymlinks(name)
		text, _ := untrusted.Read(target, maxBytes) // most projects have none
		known.AddEnvFile(string(text))
	}
	return known.Values()
}

// Post is that of client.Client, through Do.
func (a *APIClient) Post(ctx context.Context, path string, body, out any) error {
	_, err := a.Do(ctx, client.Request{Method: http.MethodPost, Path: path, Body: body}, out)
	return err
}

// Create is that of client.Client, through Do.
func (a *APIClient) Create(ctx context.Context, path string, body, out any) error {
	_, err := a.Do(ctx, client.Request{Method: http.MethodPost, Path: path, Body: body, Creates: true}, out)
	return err
}

var (
	// contentPath matches the calls that write to cards, events and launches. Other calls write
	// configuration, which carries secrets on purpose: only their note is masked.
	contentPath = lazyregexp.MustCompile(`^/v1/tenants/[^/]+/(cards|bulk|events|effects)(/|$)`)
	// textFields and nameFields are the content of those calls. The remaining fields, such as column,
	// refer to something that exists, and would not find it if they were masked.
	textFields = []string{"title", "body", "links", "text", "run_id", "id", "data"}
	nameFields = []string{"labels", "assignees", "add"}

	jsonString = lazyregexp.MustCompile(`"(?:[^"\\]|\\.)*"`)
)

// maskBody returns the fields of a request's body, with secrets masked in its texts.
func maskBody(r client.Request, secrets []string) (fields map[string]json.RawMessage, err error) {
	body, err := trigger.EncodeJSON(r.Body)
	if err != nil {
		return nil, err
	}
	if err := json.Unmarshal([]byte(body), &fields); err != nil {
		return nil, err
	}
	isContent := contentPath.MatchString(r.Path)
	for name, value := range fields {
		switch {
		case name == "note", isContent && slices.Contains(textFields, name):
			fields[name] = maskStrings(value, secrets)
		case isContent && slices.Contains(nameFields, name):
			fields[name] = maskStrings(value, withParts(secrets))
		}
	}
	return fields, nil
}

// withParts returns the secrets, and the parts into which a flag of the type names splits them.
func withParts(secrets []string) []string {
	all := slices.Clone(secrets)
	for _, secret := range secrets {
		for part := range strings.SplitSeq(secret, ",") {
			all = append(all, strings.TrimSpace(part))
		}
	}
	return all
}

// maskStrings masks secrets in each string of a JSON value. The rest stays verbatim.
func maskStrings(value json.RawMessage, secrets []string) json.RawMessage {
	return jsonString.ReplaceAllFunc(value, func(quoted []byte) []byte {
		var text string
		_ = json.Unmarshal(quoted, &text) // the value is valid JSON
		masked := redact.Secrets(text, secrets...)
		if masked == text {
			return quoted
		}
		encoded, _ := trigger.EncodeJSON(masked) // a string always encodes
		return []byte(encoded)
	})
}
