// This LD_PRELOAD shim makes each flush take the milliseconds in the file named by SLOW_DISK.
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

int fdatasync(int fd) {
  (void)fd;
  int ms;
  FILE *f = fopen(getenv("SLOW_DISK"), "r");
  if (!f) return 0;
  if (fscanf(f, "%d", &ms) == 1) usleep(ms * 1000);
  fclose(f);
  return 0;
}
