// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.Client;
using Raft.Protocol.Etcd;

namespace Raft.Agent.Members;

internal static class LoginProbe
{
    /// <summary>Whether authentication is enabled. Any release of etcd answers a login without a user, from any caller.</summary>
    public static async Task<bool> AcceptsLoginsAsync(CallInvoker member, CallOptions options)
    {
        try
        {
            await new Auth.AuthClient(member).AuthenticateAsync(new(), options);
            return true;
        }
        catch (RpcException error) when (error.IsAuthenticationOff() || error.IsDenied())
        {
            return error.IsDenied();
        }
    }
}
