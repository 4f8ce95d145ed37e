// Converts the arguments and results of methods. A function that returns false has thrown a TypeError in JavaScript, so
// its caller only returns nullptr.
#pragma once

#include <errno.h>
#include <node_api.h>
#include <stdint.h>
#include <sys/types.h>

#include "socket.h"

namespace {

// The memory of a Uint8Array, which is valid until the method returns.
struct Bytes {
  uint8_t* data;
  size_t length;
};

// A call of a method of `Socket`. Missing arguments are `undefined`.
struct Call {
  Socket* socket;
  napi_value self;
  napi_value arguments[3];
};

// Reads the receiver and the arguments of a method.
bool Begin(napi_env env, napi_callback_info info, Call* call) {
  size_t count = 3;
  void* wrapped = nullptr;
  if (napi_get_cb_info(env, info, &count, call->arguments, &call->self, nullptr) == napi_ok &&
      napi_unwrap(env, call->self, &wrapped) == napi_ok) {
    call->socket = static_cast<Socket*>(wrapped);
    return true;
  }
  napi_throw_type_error(env, nullptr, "not a socket");
  return false;
}

bool ToInt(napi_env env, napi_value value, int32_t* out) {
  if (napi_get_value_int32(env, value, out) == napi_ok) return true;
  napi_throw_type_error(env, nullptr, "expected a number");
  return false;
}

bool ToBytes(napi_env env, napi_value value, Bytes* out) {
  napi_typedarray_type type;
  void* data;
  if (napi_get_typedarray_info(env, value, &type, &out->length, &data, nullptr, nullptr) == napi_ok &&
      type == napi_uint8_array) {
    out->data = static_cast<uint8_t*>(data);
    return true;
  }
  napi_throw_type_error(env, nullptr, "expected a Uint8Array");
  return false;
}

napi_value FromInt(napi_env env, int64_t value) {
  napi_value out = nullptr;
  napi_create_int32(env, static_cast<int32_t>(value), &out);
  return out;
}

// Converts the result of a system call, so it must be called before anything else changes errno.
napi_value Result(napi_env env, ssize_t value) { return FromInt(env, value < 0 ? -errno : value); }

}  // namespace
