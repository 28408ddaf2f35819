// Package output prints text, tables and JSON, and keeps control characters away from the terminal.
package output
