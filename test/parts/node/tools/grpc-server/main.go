// A gRPC server for tests, on the address in its argument. Each call gets one empty message for the client's first.
// After the client's second, the method /test/Exit ends the process, and any other ends the call with OK.
package main

import (
	"fmt"
	"log"
	"net"
	"os"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/types/known/emptypb"
)

func handle(_ any, stream grpc.ServerStream) error {
	message := &emptypb.Empty{}
	if err := stream.RecvMsg(message); err != nil {
		return err
	}
	if err := stream.SendMsg(message); err != nil {
		return err
	}
	// The client's second message says that it has the response.
	if err := stream.RecvMsg(message); err != nil {
		return err
	}
	if method, _ := grpc.MethodFromServerStream(stream); method == "/test/Exit" {
		os.Exit(0)
	}
	return nil
}

func main() {
	listener, err := net.Listen("tcp", os.Args[1])
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(listener.Addr())
	log.Fatal(grpc.NewServer(grpc.UnknownServiceHandler(handle)).Serve(listener))
}
