// Command openapi writes the API's OpenAPI document to standard output.
package main

import (
	"fmt"
	"os"

	"github.com/triggerd/triggerd/internal/api"
)

func main() {
	doc, err := api.New(api.Params{}).OpenAPIYAML()
	if err == nil {
		_, err = os.Stdout.Write(doc)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "openapi:", err)
		os.Exit(1)
	}
}
