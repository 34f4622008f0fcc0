PROGRAM.lab1-mapreduce := mr
NO_HISTORIES.lab1-mapreduce := 1
