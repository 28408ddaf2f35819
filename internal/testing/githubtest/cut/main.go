// Command cut writes what githubtest needs of GitHub's own descriptions: the operations of the
// REST API that it answers, the webhooks that it sends, and the GraphQL schema.
// `make npm-packages` runs it, again after each change of this file:
//
//	cut NODE_MODULES OUTPUT_DIRECTORY
package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/vektah/gqlparser/v2/ast"
	"github.com/vektah/gqlparser/v2/formatter"
	"github.com/vektah/gqlparser/v2/parser"
)

// operations are the ids of the operations that githubtest answers.
var operations = strings.Fields(`
	actions/cancel-workflow-run actions/create-workflow-dispatch actions/get-workflow-run
	actions/list-workflow-runs actions/list-workflow-runs-for-repo repos/create-dispatch-event
	actions/list-jobs-for-workflow-run actions/download-job-logs-for-workflow-run

	issues/create issues/get issues/list-for-repo issues/update
	issues/add-labels issues/list-labels-on-issue issues/remove-label issues/set-labels
	issues/add-assignees issues/remove-assignees issues/lock issues/unlock
	issues/create-comment issues/get-comment issues/list-comments issues/update-comment
	pulls/get checks/list-annotations
	checks/create checks/get checks/list-for-ref checks/update repos/get-combined-status-for-ref

	pulls/list-commits pulls/list-files repos/get-collaborator-permission-level
	repos/get repos/list-for-authenticated-user repos/list-for-org repos/list-for-user
	users/get-authenticated users/get-by-username rate-limit/get

	repos/create-webhook repos/delete-webhook repos/get-webhook repos/list-webhooks
	repos/ping-webhook repos/update-webhook
	repos/get-webhook-delivery repos/list-webhook-deliveries repos/redeliver-webhook-delivery
	orgs/create-webhook orgs/delete-webhook orgs/get-webhook orgs/list-webhooks
	orgs/ping-webhook orgs/update-webhook
	orgs/get-webhook-delivery orgs/list-webhook-deliveries orgs/redeliver-webhook-delivery

	apps/create-from-manifest apps/get-authenticated
	apps/get-installation apps/get-org-installation apps/get-repo-installation apps/get-user-installation
	apps/list-installations apps/create-installation-access-token apps/list-repos-accessible-to-installation
	apps/get-webhook-config-for-app apps/update-webhook-config-for-app
	apps/get-webhook-delivery apps/list-webhook-deliveries apps/redeliver-webhook-delivery
`)

// webhooks are the events that githubtest sends.
var webhooks = []string{
	"check-run", "installation", "installation-repositories", "issue-comment", "issue-dependencies", "issues", "label", "ping",
	"projects-v2", "projects-v2-item", "pull-request", "pull-request-review", "repository", "status", "workflow-run",
}

type object = map[string]any

func main() {
	if err := run(os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "cut:", err)
		os.Exit(1)
	}
}

func run(args []string) error {
	if len(args) != 2 {
		return errors.New("usage: cut NODE_MODULES OUTPUT_DIRECTORY")
	}
	for _, part := range []struct {
		file, out string
		cut       func([]byte) ([]byte, error)
	}{
		{"@octokit/openapi-webhooks/generated/api.github.com.json", "webhooks.json", cutWebhooks},
		{"@octokit/openapi/generated/api.github.com.json", "rest.json", cutREST},
		{"@octokit/graphql-schema/schema.graphql", "schema.graphql", cutSchema},
	} {
		whole, err := os.ReadFile(filepath.Join(args[0], part.file)) //nolint:gosec // the caller's own directory
		if err != nil {
			return err
		}
		out, err := part.cut(whole)
		if err != nil {
			return fmt.Errorf("%s: %w", part.file, err)
		}
		if err := os.WriteFile(filepath.Join(args[1], part.out), out, 0o600); err != nil { //nolint:gosec // the caller's own directory
			return err
		}
	}
	return nil
}

func cutREST(whole []byte) ([]byte, error) {
	var all object
	if err := json.Unmarshal(whole, &all); err != nil {
		return nil, err
	}
	paths, components := object{}, object{}
	found := 0
	for path, item := range all["paths"].(object) {
		for method, v := range item.(object) {
			operation, ok := v.(object)
			if id, _ := operation["operationId"].(string); !ok || !slices.Contains(operations, id) {
				continue
			}
			found++
			child(paths, path)[method] = operation
			collect(operation, all["components"].(object), components)
		}
	}
	if found != len(operations) {
		return nil, fmt.Errorf("only %d of %d operations are in the description", found, len(operations))
	}
	// An installation's account is a user or an enterprise. The description wants it to be both.
	account := components["schemas"].(object)["installation"].(object)["properties"].(object)["account"].(object)
	account["anyOf"] = account["allOf"]
	delete(account, "allOf")
	return json.Marshal(object{
		"openapi": all["openapi"], "info": object{"title": "GitHub", "version": "1"},
		"paths": bare(paths, true), "components": bare(components, true),
	})
}

// cutWebhooks keeps the schemas, which are named like webhook-issues-labeled.
func cutWebhooks(whole []byte) ([]byte, error) {
	var all object
	if err := json.Unmarshal(whole, &all); err != nil {
		return nil, err
	}
	components := object{}
	for name, item := range all["webhooks"].(object) {
		if slices.ContainsFunc(webhooks, func(event string) bool {
			return name == event || strings.HasPrefix(name, event+"-")
		}) {
			collect(item, all["components"].(object), components)
		}
	}
	allowNull(components)
	return json.Marshal(object{"components": object{"schemas": bare(components["schemas"], true)}})
}

// allowNull mends schemas that allow null by their type, but not by their alternatives.
func allowNull(v any) {
	switch v := v.(type) {
	case []any:
		for _, item := range v {
			allowNull(item)
		}
	case object:
		types, _ := v["type"].([]any)
		if alternatives, ok := v["oneOf"].([]any); ok && slices.Contains(types, any("null")) {
			v["oneOf"] = append(alternatives, object{"type": "null"})
		}
		for _, item := range v {
			allowNull(item)
		}
	}
}

func cutSchema(whole []byte) ([]byte, error) {
	schema, err := parser.ParseSchema(&ast.Source{Name: "schema.graphql", Input: string(whole)})
	if err != nil {
		return nil, err
	}
	for _, definition := range schema.Definitions {
		for _, field := range definition.Fields {
			field.Directives = nil // @deprecated, which the parser does not allow everywhere
			for _, argument := range field.Arguments {
				argument.Directives = nil
			}
		}
		for _, value := range definition.EnumValues {
			value.Directives = nil
		}
	}
	var out bytes.Buffer
	formatter.NewFormatter(&out, formatter.WithoutDescription(), formatter.WithIndent(" ")).FormatSchemaDocument(schema)
	return out.Bytes(), nil
}

// collect copies the components that v refers to.
func collect(v any, from, to object) {
	switch v := v.(type) {
	case []any:
		for _, item := range v {
			collect(item, from, to)
		}
	case object:
		if ref, ok := v["$ref"].(string); ok {
			kind, name, _ := strings.Cut(strings.TrimPrefix(ref, "#/components/"), "/")
			if kept := child(to, kind); kept[name] == nil {
				kept[name] = from[kind].(object)[name]
				collect(kept[name], from, to)
			}
		}
		for key, item := range v {
			if key != "examples" {
				collect(item, from, to)
			}
		}
	}
}

// bare returns v without texts and examples. The keys of v are names, not words of the
// description, if named.
func bare(v any, named bool) any {
	switch v := v.(type) {
	case []any:
		out := make([]any, len(v))
		for i := range v {
			out[i] = bare(v[i], false)
		}
		return out
	case object:
		out := object{}
		for key, item := range v {
			if named || !slices.Contains([]string{"description", "summary", "title", "example", "examples", "externalDocs", "tags", "x-github"}, key) {
				out[key] = bare(item, !named && slices.Contains([]string{"properties", "schemas", "parameters", "responses", "headers", "content"}, key))
			}
		}
		return out
	}
	return v
}

// child returns the object of a name, which it makes if there is none.
func child(of object, name string) object {
	if of[name] == nil {
		of[name] = object{}
	}
	return of[name].(object)
}
