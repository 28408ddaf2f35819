// Package input reads and checks what a user passes: the values of flags, small files, and answers to prompts.
package input
