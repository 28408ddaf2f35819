// Package monitor has the commands that summarize problems and costs: status and stats.
package monitor
