// SPDX-License-Identifier: Apache-2.0

using Microsoft.AspNetCore.Http.Features;
using Raft.Server.Calls.Methods;
using Raft.Server.Limits;
using Raft.Server.Settings;

namespace Raft.Server.Calls.Admission.Requests;

/// <summary>Enters each client call into the <see cref="CallerAccounts"/>, because even an idle call uses memory.</summary>
/// <param name="findUser">Returns the user of a request without waiting, or null.</param>
internal sealed class CallLimiter(CallerAccounts accounts, Func<HttpContext, string?> findUser)
{
    private static readonly TimeSpan RefusalPause = TimeSpan.FromSeconds(1);

    /// <summary>Returns whether a call is admitted. Dispose of <paramref name="open"/> when it completes.</summary>
    public bool TryStart(Call call, HttpContext context, out OpenCall open)
    {
        open = default;
        var (holder, isStream) = (call.Caller.Holder!, call.Policy.Has(MethodTraits.Lasting));
        if ((isStream || holder.User is null) && findUser(context) is { } user)
        {
            if ((holder = ConnectionAccount.Identify(context, call.Caller, user)) is null)
            {
                return false;
            }

            call.Caller.Holder = holder;
        }

        if (call.Policy.Has(MethodTraits.Prepaid) && accounts.ConnectionsPrepay
            && context.Features.GetRequiredFeature<ConnectionAccount>() is var connection && connection.TryOccupy(KindOf(isStream)))
        {
            open = new(holder, isStream, connection);
        }
        else if ((isStream ? accounts.CheckStream(holder) : accounts.CheckShortCall(holder)) is { } limit)
        {
            limit.Refuse(call.Caller);
            return false;
        }
        else
        {
            call.Caller.Work = call.Policy.Has(MethodTraits.EndsAtStop) ? null : call.Caller.Account?.Work;
            open = new(holder, isStream, work: call.Caller.Work);
        }

        open.Charge(1);
        return true;
    }

    /// <summary>Delays the error of a watch stream, because etcd's client tries again within 100 ms. The delay needs memory too.</summary>
    public static async Task PauseRefusedWatchAsync(HttpContext context)
    {
        var connection = context.Features.GetRequiredFeature<ConnectionAccount>();
        if (connection.TryOccupy(PrepaidCall.Refusal))
        {
            await Task.Delay(RefusalPause, context.RequestAborted).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            connection.Vacate(PrepaidCall.Refusal);
        }
    }

    private static PrepaidCall KindOf(bool isStream) => isStream ? PrepaidCall.WatchStream : PrepaidCall.RenewalStream;

    /// <summary>The resources of an open call. The default value holds none.</summary>
    /// <param name="payer">The connection, if it has paid for the call.</param>
    /// <param name="work">Null if a stop does not wait for the call.</param>
    public readonly struct OpenCall(Holder? holder, bool isStream, ConnectionAccount? payer = null, ConnectionWork? work = null)
        : IDisposable
    {
        public void Dispose()
        {
            Charge(-1);
            payer?.Vacate(KindOf(isStream));
        }

        internal void Charge(int sign)
        {
            work?.Add(sign);
            if (payer is not null)
            {
                holder?.Add(isStream ? Resource.PrepaidStreams : Resource.PrepaidShortCalls, sign);
                return;
            }

            holder?.Add(isStream ? Resource.Streams : Resource.ShortCalls, sign);
            if (isStream)
            {
                holder?.Add(Resource.Bytes, sign * MemoryLimits.CallBytes);
            }
        }
    }
}
