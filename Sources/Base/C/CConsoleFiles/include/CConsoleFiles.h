#pragma once

/// The text of a file of the console, by its path in the folder `Web`. Null where there is no such file.
const char *console_file(const char *path);
