// The functions that need no socket: interface names, scheduling and memory.
#pragma once

#include <malloc.h>
#include <net/if.h>
#include <sched.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "arguments.h"

namespace {

// interfaceIndex(name): 0 when there is none.
napi_value InterfaceIndex(napi_env env, napi_callback_info info) {
  size_t count = 1, length;
  napi_value argument;
  // The extra byte reveals a name that is too long, which would otherwise be cut and might match another interface.
  char name[IF_NAMESIZE + 1];
  if (napi_get_cb_info(env, info, &count, &argument, nullptr, nullptr) != napi_ok ||
      napi_get_value_string_utf8(env, argument, name, sizeof name, &length) != napi_ok) {
    napi_throw_type_error(env, nullptr, "expected an interface name");
    return nullptr;
  }

  return FromInt(env, length >= IF_NAMESIZE ? 0 : if_nametoindex(name));
}

// interfaceName(index): empty when there is none.
napi_value InterfaceName(napi_env env, napi_callback_info info) {
  size_t count = 1;
  napi_value argument, out = nullptr;
  int32_t index;
  if (napi_get_cb_info(env, info, &count, &argument, nullptr, nullptr) != napi_ok || !ToInt(env, argument, &index)) {
    return nullptr;
  }

  char name[IF_NAMESIZE];
  if (if_indextoname(static_cast<unsigned>(index), name) == nullptr) name[0] = '\0';
  napi_create_string_utf8(env, name, NAPI_AUTO_LENGTH, &out);
  return out;
}

// schedule(policy, priority): sets the scheduling policy of the calling thread. Uses the raw system call, because some
// C libraries do not implement sched_setscheduler.
napi_value Schedule(napi_env env, napi_callback_info info) {
  size_t count = 2;
  napi_value arguments[2];
  int32_t policy;
  sched_param parameters = {};
  if (napi_get_cb_info(env, info, &count, arguments, nullptr, nullptr) != napi_ok || !ToInt(env, arguments[0], &policy) ||
      !ToInt(env, arguments[1], &parameters.sched_priority)) {
    return nullptr;
  }

  return Result(env, syscall(SYS_sched_setscheduler, 0, policy, &parameters));
}

// trimMemory(): returns freed heap memory to the kernel.
napi_value TrimMemory(napi_env, napi_callback_info) {
#ifdef __GLIBC__
  malloc_trim(0);
#endif
  return nullptr;
}

}  // namespace
