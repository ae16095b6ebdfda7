module nodes

go 1.27
