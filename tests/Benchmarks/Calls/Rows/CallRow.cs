// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf.Reflection;

namespace Raft.Benchmarks.Calls.Rows;

/// <summary>One use of a method. It is timed through each interface that has the method.</summary>
/// <param name="use">Distinguishes the rows of one method.</param>
/// <param name="run">Prepares a call, lets the trial time it, and removes what would disturb later rows.</param>
internal sealed class CallRow(ServiceDescriptor service, string method, string use, Func<CallTrial, Fixture, Task> run)
{
    public CallRow(ServiceDescriptor service, string method, Func<CallTrial, Fixture, Task> run)
        : this(service, method, "", run)
    {
    }

    public MethodDescriptor Method { get; } = service.FindMethodByName(method);

    /// <summary>Rows that do not depend on the size of values omit <see cref="Inputs.Large"/>.</summary>
    public Inputs Inputs { get; init; } = Inputs.Small | Inputs.Many;

    /// <summary>The inputs with which the row is so slow that it gets fewer repetitions.</summary>
    public Inputs SlowWith { get; init; }

    /// <summary>The inputs with which etcd mostly waits for a timer. Such a row would flatter the mean, which therefore omits it.</summary>
    public Inputs EtcdWaitsWith { get; init; }

    public string GetTitle(CallInput input) => $"{$"{service.Name}/{method} {use}".TrimEnd()}, {input.Name}";

    public Task RunAsync(CallTrial trial, Fixture fixture) => run(trial, fixture);
}
