// The helper binary that Tutti puts into pods. It is freestanding: it needs only the kernel, and no C library.
//
//   pod                         Pause process: holds the pod's namespaces, reaps zombies, and exits on a signal.
//   pod FILE COMMAND [ARG...]   Execs COMMAND with the environment variables in FILE: NUL-terminated NAME=VALUE.
//
// build.sh generates ../program.ts from this file.

typedef unsigned long size;

#if defined(__x86_64__)
enum { READ = 0, WRITE = 1, SIGPROCMASK = 14, EXECVE = 59, EXIT = 60, WAIT4 = 61, SIGTIMEDWAIT = 128, OPENAT = 257 };

static long call(long number, long a, long b, long c, long d) {
  long result;
  register long fourth __asm__("r10") = d;
  __asm__ volatile("syscall" : "=a"(result) : "a"(number), "D"(a), "S"(b), "d"(c), "r"(fourth) : "rcx", "r11", "memory");
  return result;
}

__asm__(".globl _start\n_start:\n  mov %rsp, %rdi\n  and $-16, %rsp\n  call begin\n");

#elif defined(__aarch64__)
enum { OPENAT = 56, READ = 63, WRITE = 64, EXIT = 93, SIGPROCMASK = 135, SIGTIMEDWAIT = 137, EXECVE = 221, WAIT4 = 260 };

static long call(long number, long a, long b, long c, long d) {
  register long x8 __asm__("x8") = number;
  register long x0 __asm__("x0") = a;
  register long x1 __asm__("x1") = b;
  register long x2 __asm__("x2") = c;
  register long x3 __asm__("x3") = d;
  __asm__ volatile("svc 0" : "+r"(x0) : "r"(x8), "r"(x1), "r"(x2), "r"(x3) : "memory");
  return x0;
}

__asm__(".globl _start\n_start:\n  mov x0, sp\n  b begin\n");
#endif

enum { SIGCHLD = 17, SIGURG = 23, SIGWINCH = 28 };
enum { NO_ENTRY = 2, NO_EXEC_FORMAT = 8, NO_PERMISSION = 13, NO_DIRECTORY = 20 };
enum { THIS_FOLDER = -100, DO_NOT_WAIT = 1, BYTES_OF_SIGNALS = 8 };

// The kernel's limit for the total size of arguments and environment.
#define BYTES_MAX (2 * 1024 * 1024)
#define VARIABLES_MAX (64 * 1024)

static char text[BYTES_MAX + 1];
static char *variables[VARIABLES_MAX + 1];
static char path[4096 + 256];

static size length(const char *word) {
  size count = 0;
  while (word[count]) count++;
  return count;
}

__attribute__((noreturn)) static void end(long code) {
  for (;;) call(EXIT, code, 0, 0, 0);
}

__attribute__((noreturn)) static void fail(const char *what, const char *why, long code) {
  call(WRITE, 2, (long)what, length(what), 0);
  call(WRITE, 2, (long)why, length(why), 0);
  end(code);
}

// PID 1 of a namespace receives only the signals that it handles or waits for.
__attribute__((noreturn)) static void hold(void) {
  unsigned long all = -1;
  call(SIGPROCMASK, 0, (long)&all, 0, BYTES_OF_SIGNALS);
  for (;;) {
    long signal = call(SIGTIMEDWAIT, (long)&all, 0, 0, BYTES_OF_SIGNALS);
    if (signal == SIGCHLD)
      while (call(WAIT4, -1, 0, DO_NOT_WAIT, 0) > 0) {}
    else if (signal > 0 && signal != SIGURG && signal != SIGWINCH)
      end(0);
  }
}

static int isSameName(const char *one, const char *other) {
  while (*one == *other && *one && *one != '=') one++, other++;
  return *one == *other && *one == '=';
}

// Variables from the file override inherited ones with the same name.
static void readVariables(const char *file, char **inherited) {
  size count = 0, used = 0;
  long handle = call(OPENAT, THIS_FOLDER, (long)file, 0, 0), got = handle;
  while (got >= 0 && (got = call(READ, handle, (long)text + used, BYTES_MAX - used, 0)) > 0) used += got;
  if (got < 0) fail(file, ": the variables cannot be read\n", 126);
  for (size at = 0; at < used && count < VARIABLES_MAX; at += length(text + at) + 1) variables[count++] = text + at;
  size own = count;
  for (; *inherited && count < VARIABLES_MAX; inherited++) {
    size other = 0;
    while (other < own && !isSameName(variables[other], *inherited)) other++;
    if (other == own) variables[count++] = *inherited;
  }
}

// Runs a file of unknown format as a shell script, as execvp does. There are two spare slots before `words`.
static long execute(char *program, char **words) {
  long refusal = -call(EXECVE, (long)program, (long)words, (long)variables, 0);
  if (refusal != NO_EXEC_FORMAT) return refusal;
  words[0] = program;
  words[-1] = "/bin/sh";
  return -call(EXECVE, (long)words[-1], (long)(words - 1), (long)variables, 0);
}

__attribute__((noreturn)) static void become(char **words) {
  const char *folders = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";
  long refusal = NO_ENTRY;
  size hasFolder = 0, nameLength = length(words[0]);
  for (char *at = words[0]; *at; at++) hasFolder |= *at == '/';
  for (char **entry = variables; *entry; entry++)
    if (isSameName(*entry, "PATH=")) folders = *entry + 5;
  if (hasFolder) refusal = execute(words[0], words);
  while (!hasFolder && nameLength > 0 && nameLength < 256) {
    size used = 0;
    while (*folders && *folders != ':' && used < 4000) path[used++] = *folders++;
    if (used) path[used++] = '/';
    for (size at = 0; at <= nameLength; at++) path[used + at] = words[0][at];
    long answer = execute(path, words);
    if (answer != NO_ENTRY && answer != NO_DIRECTORY) refusal = answer;
    if (answer != NO_ENTRY && answer != NO_DIRECTORY && answer != NO_PERMISSION) break;
    while (*folders && *folders != ':') folders++;
    if (!*folders++) break;
  }
  if (refusal == NO_ENTRY) fail(words[0], ": not found\n", 127);
  fail(words[0], ": cannot be executed\n", 126);
}

__attribute__((noreturn, used)) void begin(long *stack) {
  long count = stack[0];
  char **words = (char **)(stack + 1);
  if (count < 3) hold();
  readVariables(words[1], words + count + 1);
  become(words + 2);
}
