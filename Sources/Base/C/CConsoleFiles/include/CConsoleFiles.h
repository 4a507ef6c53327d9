#ifndef APUS_CCONSOLEFILES_H
#define APUS_CCONSOLEFILES_H

/// The text of a file of the console, by its path in the folder `Web`. Null where there is no such file.
const char *console_file(const char *path);

#endif
