// Package fleet tests dozens of clients that share locks on one SQL server. Its tests need the tag soak.
package fleet
