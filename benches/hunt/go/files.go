package main

import "os"

// readFile returns nil if there is no such file.
func readFile(path string) []byte {
	content, err := os.ReadFile(path)
	if os.IsNotExist(err) {
		return nil
	}
	check(err)
	return content
}

func writeSynced(file *os.File, content []byte) {
	_, err := file.Write(content)
	check(err)
	check(file.Sync())
}

// replaceFile swaps in the content as a whole, and returns the file for further writes.
// Until the folder is synced, a power failure can bring back the old file.
func replaceFile(path string, content []byte) *os.File {
	file, err := os.Create(path + ".new")
	check(err)
	writeSynced(file, content)
	check(os.Rename(file.Name(), path))
	return file
}

func syncFolder(path string) {
	folder, err := os.Open(path)
	check(err)
	check(folder.Sync())
	check(folder.Close())
}
